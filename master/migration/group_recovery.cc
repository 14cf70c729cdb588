#include "master/migration/group_recovery.h"

#include <algorithm>
#include <vector>

#include "base/log.h"

namespace gfs::master {

namespace {

constexpr Duration kRecoverAgain = 100ms, kRecoverAgainMax = 10s;

// The loss is logged as a truncation. With `partly` and the largest possible size, the op changes neither the size nor a
// chunk, so producers may append meanwhile.
Task<> recover_group(const MasterState& state, Journal& journal, QueueService& queues, ConsumerGroups::Key key) {
  const InodeId file = key.first;
  co_await queues.join_sync(file);
  const ConsumerGroup* group = state.groups().find(file, key.second);
  if (group == nullptr || !queues.is_beyond_size(file, group->frontier)) co_return;
  const std::uint64_t frontier = group->frontier, size = state.names().inode(file)->size;
  TruncateOp op;
  op.path = state.names().path_of(file);
  op.inode = file;
  op.size = state.size_max();
  op.partly = true;
  (void)co_await journal.commit(op);
  log::warn("group_rewound", {{"path", op.path}, {"group", key.second}, {"from", frontier}, {"to", size}});
}

}  // namespace

Task<> recover_groups(Executor& executor, const MasterState& state, Journal& journal, QueueService& queues) {
  for (Duration pause = kRecoverAgain;; pause = std::min(pause + pause / 16, kRecoverAgainMax)) {
    std::vector<Task<>> recoveries;
    for (const auto& [key, group] : state.groups().all()) {
      if (queues.is_beyond_size(key.first, group.frontier))
        recoveries.push_back(recover_group(state, journal, queues, key));
    }
    if (recoveries.empty()) co_return;
    (void)co_await all_of(std::move(recoveries));
    co_await executor.sleep(pause);
  }
}

}  // namespace gfs::master
