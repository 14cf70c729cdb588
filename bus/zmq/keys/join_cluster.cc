#include "bus/zmq/keys/join_cluster.h"

#include <filesystem>

#include "bus/dial_errors.h"
#include "bus/endpoint.h"
#include "bus/security/key_request.h"
#include "bus/zmq/zmq_bus.h"

namespace gfs::bus {

namespace {

constexpr Duration kProbeTime = 5s;

Task<KeyStanding> probe_key(Endpoint& endpoint, std::vector<KnownMaster> masters) {
  KeyStanding standing = KeyStanding::unknown;
  Promise<void> done;
  Future<void> ended = done.future();
  std::size_t left = masters.size();
  TaskGroup calls;
  for (const KnownMaster& one : masters) {
    const Hello hello{endpoint.program()};
    calls.spawn(endpoint.call(Peer::at(one.address), hello, {kProbeTime}), [&](const Result<Hello::Reply>& said) {
      if (standing == KeyStanding::accepted) return;
      if (!said && is_key_refused(said.error())) standing = KeyStanding::refused;
      if (said) standing = KeyStanding::accepted;
      if (said || --left == 0) done.set({});
    });
  }
  if (!masters.empty()) co_await std::move(ended);
  co_return standing;
}

}  // namespace

Result<KeyFile> join_cluster(const Token& token, const std::string& path, Roles fits) {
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
  saved = file->save(path);
  if (!saved) return fail(std::move(saved));
  std::error_code ignored;
  std::filesystem::remove(next, ignored);
  return file;
}

KeyStanding check_key(const KeyFile& key, const Token& token) {
  KeyFile both = key;
  for (const KnownMaster& one : token.masters) {
    if (std::ranges::find(both.masters, one) == both.masters.end()) both.masters.push_back(one);
  }
  EventLoop loop;
  Random random(Random::seed_from_machine());
  Keyring keys(both);
  ZmqBus bus(loop, random);
  bus.use_keys(keys);
  Endpoint endpoint(loop, random, bus, {.role = kGuest, .program = "gfs-join " GFS_VERSION});
  return loop.run(probe_key(endpoint, both.masters)).value_or(KeyStanding::unknown);
}

}  // namespace gfs::bus
