#include "bus/zmq/keys/join_cluster.h"

#include <filesystem>

#include "bus/dial_errors.h"
#include "bus/endpoint.h"
#include "bus/security/key_request.h"
#include "bus/security/known_masters.h"
#include "bus/zmq/zmq_bus.h"

namespace gfs::bus {

namespace {

constexpr Duration kProbeTime = 5s, kWaitForOtherMasters = 300ms;

// One refusal decides, because a master that accepts the key may not have heard of its revocation yet.
Task<KeyStanding> probe_key(Endpoint& endpoint, std::vector<KnownMaster> masters) {
  Executor& executor = endpoint.executor();
  const Instant begun = executor.now();
  Instant end = begun + kProbeTime;
  KeyStanding standing = KeyStanding::unknown;
  TaskGroup calls;
  for (const KnownMaster& one : masters) {
    const Hello hello{endpoint.program()};
    calls.spawn(endpoint.call(Peer::at(one.address), hello, {kProbeTime}), [&](const Result<Hello::Reply>& reply) {
      if (!reply && is_key_refused(reply.error())) standing = KeyStanding::refused;
      if (!reply || standing != KeyStanding::unknown) return;
      standing = KeyStanding::accepted;
      end = std::min(end, executor.now() + kWaitForOtherMasters + (executor.now() - begun));
    });
  }
  while (!calls.empty() && standing != KeyStanding::refused && executor.now() < end) co_await executor.sleep(5ms);
  co_return standing;
}

}  // namespace

Result<KeyFile> join_cluster(const Token& token, const std::string& path, Roles fits, bool of_machine) {
  const std::string next = path + ".next";
  Result<KeyFile> begun = KeyFile::load(next);
  KeyFile unconfirmed;
  unconfirmed.pair = begun && begun->cluster == token.cluster ? begun->pair : KeyPair::random();
  unconfirmed.cluster = token.cluster;
  unconfirmed.masters = token.masters;
  Result<> saved = unconfirmed.save(next);
  if (!saved) return fail(std::move(saved));
  EventLoop loop;
  Random random(Random::seed_from_machine());
  Keyring guest(guest_key(token));
  ZmqBus bus(loop, random);
  bus.use_keys(guest);
  Result<KeyFile> file = loop.run(request_key(loop, random, bus, guest, token, unconfirmed.pair, fits));
  if (!file) return file;
  file->of_machine = of_machine;
  saved = file->save(path);
  if (!saved) return fail(std::move(saved));
  forget_newer_masters(*file);
  std::error_code ignored;
  std::filesystem::remove(next, ignored);
  return file;
}

KeyStanding check_key(const KeyFile& key) {
  EventLoop loop;
  Random random(Random::seed_from_machine());
  Keyring keys(key);
  ZmqBus bus(loop, random);
  bus.use_keys(keys);
  Endpoint endpoint(loop, random, bus, {.role = kGuest, .program = "gfs-join " GFS_VERSION});
  return loop.run(probe_key(endpoint, key.masters)).value_or(KeyStanding::unknown);
}

}  // namespace gfs::bus
