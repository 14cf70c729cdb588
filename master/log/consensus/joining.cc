#include "master/log/consensus/joining.h"

#include "base/log.h"
#include "bus/dial_errors.h"
#include "bus/messages/client/master.h"
#include "bus/messages/cluster/masters.h"
#include "bus/retry.h"

namespace gfs::master {

namespace {

constexpr bus::Retry kPauses{bus::Retry::Kind::jittered, 100ms, 2s, 0};
constexpr Duration kCallTime = 5s;
constexpr std::size_t kRefusalsMax = 8;
constexpr Duration kAskTime = 10s;
constexpr Duration kWarnAfter = 5s;  // being sent to the leader, or waiting for another change of the group, is normal

// Whether a retry may succeed.
bool join_is_retryable(Code code) {
  return code == Code::unreachable || code == Code::lost_link || code == Code::deadline || code == Code::unavailable ||
         code == Code::not_leader || code == Code::overloaded || code == Code::conflict || code == Code::shutting_down;
}

Task<Identity> try_to_join(Disk& disk, VoteFile& votes, LogStore& log, bus::Endpoint& endpoint, bus::Address leader,
                           const Newcomer& newcomer) {
  bus::Hello hello{"gfs-master " GFS_VERSION};
  bus::CallOptions options;
  options.deadline = kCallTime;
  endpoint.set_cluster({});
  const bus::Hello::Reply response = co_await endpoint.call(bus::Peer::at(leader), std::move(hello), options);
  if (response.cluster.nil()) co_await fail(Code::malformed, "the master at {} names no cluster", leader);
  if (!newcomer.cluster.nil() && response.cluster != newcomer.cluster)
    co_await fail(Code::unavailable, "the master at {} is of another cluster now", leader);
  if (response.chunk_size != newcomer.chunk_size) {
    co_await fail(Code::refused, "the cluster at {} has chunks of {} bytes, this master makes them of {}", leader,
                  response.chunk_size, newcomer.chunk_size);
  }
  endpoint.set_cluster(response.cluster);
  std::optional<GroupPlace> place = co_await votes.load(response.cluster, false);
  if (!place) {
    place = GroupPlace{{std::max<std::uint64_t>(endpoint.random().next(), 1)}, {}, 0};
    co_await votes.save(response.cluster, *place);
  }
  bus::JoinMasters ask{place->self, newcomer.own(endpoint.bus().ends(leader).here), leader, newcomer.before, false};
  const bus::JoinMasters::Reply taken = co_await endpoint.call(bus::Peer::at(leader), std::move(ask), options);
  Identity identity{taken.cluster, taken.epoch, true};
  co_await log.format(identity.cluster, identity.epoch);
  co_await save_identity(disk, identity);
  log::info("joined", {{"cluster", identity.cluster}, {"leader", leader}, {"master", place->self}});
  co_return identity;
}

// Returns the master to try after `error`. Sets `redirected` if the error named the leader.
bus::Address next_to_ask(const Newcomer& newcomer, const Error& error, std::size_t attempt, bool& redirected) {
  redirected = error.code == Code::not_leader && !error.why.empty();
  return redirected ? error.why.front().server : newcomer.masters[(attempt + 1) % newcomer.masters.size()];
}

}  // namespace

Task<> ask_to_replace(bus::Endpoint& endpoint, Newcomer newcomer) {
  const Instant end = endpoint.executor().now() + kAskTime;
  endpoint.set_cluster(newcomer.cluster);
  bus::Address leader = newcomer.masters.front();
  for (std::size_t attempt = 0;; ++attempt) {
    bus::JoinMasters ask{{}, {}, {}, newcomer.before, true};
    bus::CallOptions options;
    options.deadline = kCallTime;
    Result<bus::JoinMasters::Reply> response =
        co_await endpoint.call(bus::Peer::at(leader), std::move(ask), options).outcome();
    if (response) co_return;
    if (!join_is_retryable(response.error().code)) co_await fail(response.error());
    if (endpoint.executor().now() >= end) co_await fail(Code::unavailable, "{}", response.error().message);
    bool redirected = false;
    leader = next_to_ask(newcomer, response.error(), attempt, redirected);
    if (!redirected) co_await endpoint.executor().sleep(kPauses.delay(static_cast<int>(attempt), endpoint.random()));
  }
}

Task<Identity> join_group(Disk& disk, VoteFile& votes, LogStore& log, bus::Endpoint& endpoint, Newcomer newcomer) {
  bus::Address leader = newcomer.masters.front();
  const Instant warn_from = endpoint.executor().now() + kWarnAfter;
  for (std::size_t attempt = 0, refusals = 0;; ++attempt) {
    Result<Identity> joined = co_await try_to_join(disk, votes, log, endpoint, leader, newcomer).outcome();
    if (joined) co_return std::move(*joined);
    Error& error = joined.error();
    // A master that is behind does not know this key yet.
    const bool too_early = bus::is_key_refused(error) && ++refusals <= kRefusalsMax;
    if (!join_is_retryable(error.code) && !too_early) co_await std::move(joined);
    const log::Level level = endpoint.executor().now() < warn_from ? log::Level::debug : log::Level::warn;
    log::write_limited(level, "not_joined", {{"master", leader}, {"why", error.text()}});
    bool redirected = false;
    leader = next_to_ask(newcomer, error, attempt, redirected);
    if (!redirected) co_await endpoint.executor().sleep(kPauses.delay(static_cast<int>(attempt), endpoint.random()));
  }
}

}  // namespace gfs::master
