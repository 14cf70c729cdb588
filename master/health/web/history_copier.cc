#include "master/health/web/history_copier.h"

namespace gfs::master {

namespace {

constexpr Duration kCopyPatience = 5s, kLookForLeader = 1s;

}  // namespace

Task<> copy_history(bus::Endpoint& endpoint, const MasterState& state, const RaftDriver& group, PageHistory& history,
                    std::function<std::string()> page_url) {
  Executor& executor = endpoint.executor();
  Instant next{};
  for (std::uint64_t term = 0;;) {
    co_await executor.sleep(kLookForLeader);
    const raft::Raft& raft = group.raft();
    if (raft.alone() || raft.leads() || group.leader().empty()) continue;
    if (std::exchange(term, raft.term()) == raft.term() && executor.now() < next) continue;
    history.events().note_names(state);
    bus::CopyHistory ask = history.request({raft.self(), page_url()}, executor.now());
    const bus::CallOptions options{.deadline = kCopyPatience};
    Result<bus::CopyHistory::Reply> copy =
        co_await endpoint.call(bus::Peer::at(group.leader()), std::move(ask), options).outcome();
    next = executor.now() + PageHistory::kStep;
    if (copy && !raft.leads()) history.take(std::move(*copy), executor.now());
  }
}

}  // namespace gfs::master
