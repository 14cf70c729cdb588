#include "master/health/web/history_copier.h"

#include "bus/host_address.h"

namespace gfs::master {

namespace {

constexpr Duration kCopyPatience = 5s, kLookForLeader = 1s;
// An older version logs each request that it does not know.
constexpr Duration kCopyFromOlderAgain = 10min;

}  // namespace

std::string page_url(const Replica& replica) {
  if (!replica.settings.page_url) return {};
  const bus::Address own = replica.group->address_of(replica.group->raft().self());
  return replica.settings.page_url(std::string(bus::host_of(own)));
}

Task<> copy_history(Replica& replica) {
  Executor& executor = replica.environment.executor;
  Instant next{};
  for (std::uint64_t term = 0;;) {
    co_await executor.sleep(kLookForLeader);
    const raft::Raft& raft = replica.group->raft();
    if (raft.alone() || raft.leads() || replica.group->leader().empty()) continue;
    if (std::exchange(term, raft.term()) == raft.term() && executor.now() < next) continue;
    replica.history.events().note_names(replica.state);
    bus::CopyHistory ask = replica.history.request({raft.self(), page_url(replica)}, executor.now());
    const bus::CallOptions options{.deadline = kCopyPatience};
    Result<bus::CopyHistory::Reply> copy =
        co_await replica.endpoint.call(bus::Peer::at(replica.group->leader()), std::move(ask), options).outcome();
    next =
        executor.now() + (!copy && copy.error().code == Code::unknown_kind ? kCopyFromOlderAgain : PageHistory::kStep);
    if (copy && !raft.leads()) replica.history.take(std::move(*copy), executor.now());
  }
}

}  // namespace gfs::master
