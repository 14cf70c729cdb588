#include "bus/security/key_request.h"

#include <set>

#include "base/scope_exit.h"
#include "bus/security/introductions.h"
#include "bus/security/roles.h"

namespace gfs::bus {

namespace {

constexpr Duration kJoinTime = 20s, kJoinTry = 8s, kJoinPause = 200ms;

bool may_pass(Code code) {
  return code == Code::unreachable || code == Code::lost_link || code == Code::deadline || code == Code::unavailable ||
         code == Code::overloaded || code == Code::shutting_down || code == Code::not_leader ||
         code == Code::not_allowed;
}

Task<JoinCluster::Reply> ask_masters(Endpoint& endpoint, std::vector<KnownMaster> masters, JoinCluster question) {
  const Instant end = endpoint.executor().now() + kJoinTime;
  Address to = masters.front().address;
  std::set<Address> failed;  // at the handshake or before, since the last answer of any master
  Address refuser;
  std::optional<Error> busy;  // the leader's reason, which says more than the silence of another master
  for (std::size_t at = 1;;) {
    const CallOptions options{kJoinTry};
    Result<JoinCluster::Reply> reply = co_await endpoint.call(Peer::at(to), question, options).outcome();
    if (reply) co_return std::move(*reply);
    const Error& error = reply.error();
    if (error.code == Code::unavailable || error.cause == Cause::no_quorum) busy = error;
    if (error.code == Code::not_allowed) refuser = to;
    if (error.code == Code::not_allowed || error.code == Code::unreachable) {
      failed.insert(to);
    } else {
      failed.clear();
      refuser.clear();
    }
    const auto has_failed = [&](const KnownMaster& one) { return failed.contains(one.address); };
    if (!refuser.empty() && std::ranges::all_of(masters, has_failed)) {
      co_await with_advice(
          "ask an admin for a new token (`key invite`)",
          fail(Code::not_allowed,
               "the master at {} does not accept this token: it was already used, was revoked, or has expired",
               refuser));
    }
    if (!may_pass(error.code)) co_await fail(Error(error));
    if (endpoint.executor().now() >= end) co_await fail(busy.value_or(error));
    const bool told = error.code == Code::not_leader && !error.why.empty();
    to = told ? error.why.front().server : masters[at++ % masters.size()].address;
    if (!told) co_await endpoint.executor().sleep(kJoinPause);
  }
}

}  // namespace

KeyFile guest_key(const Token& token) { return {token.cluster, {}, {}, KeyPair::from(token.secret), token.masters}; }

Task<KeyFile> request_key(Executor& executor, Random& random, Bus& bus, Keyring& guest, Token token, KeyPair own,
                          Roles fits) {
  Endpoint endpoint(executor, random, bus, {.role = kGuest, .program = "gfs-join " GFS_VERSION});
  endpoint.set_cluster(token.cluster);
  // The leader may have joined after the token was made.
  Introductions introductions(endpoint, guest);
  const ScopeExit detach([&guest] { guest.set_source({}); });
  guest.set_source({{},
                    [&](const Address& address) { introductions.meet_soon(address); },
                    [&](const Address& address) { return introductions.meeting(address); }});
  const JoinCluster question{own.key, fits};
  JoinCluster::Reply joined = co_await ask_masters(endpoint, token.masters, question);
  KeyFile file{token.cluster, std::move(joined.name), std::string(name_of(static_cast<Role>(joined.role))), own, {}};
  file.beside = joined.open;
  file.token = guest.own().key;
  for (MasterKey& one : joined.masters) file.masters.push_back({std::move(one.address), one.key});
  file.version = file.masters.empty() ? 0 : joined.version;
  if (file.masters.empty()) file.masters = std::move(token.masters);
  co_return file;
}

}  // namespace gfs::bus
