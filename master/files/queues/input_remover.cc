#include "master/files/queues/input_remover.h"

#include "base/log.h"
#include "master/files/expiry/slow_readers.h"

namespace gfs::master {

Task<InputRemover::Jobs> InputRemover::freeze_inputs(TakeFilesOp op, Jobs jobs) {
  constexpr std::uint64_t kPostponedMs = 5000;
  std::vector<Task<>> freezes;
  for (const bus::TakeFiles::Job& job : jobs) freezes.push_back(settings_.barrier.freeze(job.inode));
  const std::vector<Result<>> frozen = co_await all_of(std::move(freezes));
  op.settled.clear();
  op.count = 0;
  Jobs ready;
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    const bus::RecordRange numbers{jobs[i].number, jobs[i].number + 1};
    if (frozen[i]) {
      ready.push_back(std::move(jobs[i]));
    } else {
      op.settled.push_back({numbers, bus::Fate::again, jobs[i].tries - 1, kPostponedMs});
    }
  }
  if (!op.settled.empty()) (void)co_await journal_.commit(std::move(op));
  co_return ready;
}

Task<> InputRemover::remove_due(std::vector<InodeId> files) {
  constexpr Duration kRemovalAwaited = 500ms;
  std::erase_if(files, [this](InodeId file) {
    return removable_name(state_, file).value == 0 || may_be_open_on_a_mount(file) || retry_at_.contains(file) ||
           removals_.flies(file);
  });
  if (files.empty() || !may_remove_any()) co_return;
  const std::vector<ExpireFilesOp::Mirror> mirrors = known_mirrors(state_.cursors());
  std::vector<Task<>> removals;
  for (const InodeId file : files) {
    const InodeId name = removable_name(state_, file);
    const auto lacks_it = [&](const auto& mirror) { return may_lack(mirror, state_, name); };
    if (journal_.now() - arrival_of(state_, name) >= to_ms(kMirrorWait) || std::ranges::none_of(mirrors, lacks_it))
      removals.push_back(removals_.join(file, remove(file)).landing);
  }
  (void)co_await with_deadline(executor_, executor_.now() + kRemovalAwaited, "removing", all_of(std::move(removals)));
}

Task<> InputRemover::run() {
  constexpr std::size_t kExaminedPerSecond = 4096;
  began_ = journal_.now();
  DirectoryGroups::Key in_group;
  for (InodeId after;;) {
    co_await executor_.sleep(1s);
    std::erase_if(retry_at_, [now = executor_.now()](const auto& one) { return one.second <= now; });
    const auto& groups = state_.directory_groups().all();
    std::vector<InodeId> files;
    auto group = groups.lower_bound(in_group);
    while (group != groups.end() && files.size() < kExaminedPerSecond) {
      after = group->second.marked(DirectoryGroup::Mark::removable).next_after(after);
      if (after.value == 0) {
        ++group;
      } else {
        files.push_back(after);
      }
    }
    in_group = group == groups.end() ? DirectoryGroups::Key() : group->first;
    (void)co_await remove_due(std::move(files)).outcome();
  }
}

// A mount reports the writers that opened their files before they were watched, and repeats that to a new leader.
bool InputRemover::may_be_open_on_a_mount(InodeId file) const {
  if (state_.mounts().all().empty()) return false;
  const bool awaits_reports =
      state_.names().inode(file)->written <= began_ && journal_.now() < began_ + bus::MountLook::kOpenMs / 2;
  return awaits_reports || !settings_.open.is_complete() || settings_.open.is_written(file);
}

Task<> InputRemover::remove(InodeId file) {
  constexpr Duration kRetryAfter = 5s;
  const Result<std::unique_ptr<WriteBarrier::Hold>> hold = co_await settings_.barrier.raise(file).outcome();
  if (!hold) {
    retry_at_[file] = executor_.now() + kRetryAfter;
    if (hold.error().code != Code::conflict)
      log::write_limited(log::Level::warn, "removal_waits", {{"why", hold.error().text()}});
    co_return;
  }
  if (!batches_.contains(last_batch_) || batches_[last_batch_].size() == RemoveProcessedOp::kFilesMax) ++last_batch_;
  batches_[last_batch_].push_back(file);
  co_await commits_.join(last_batch_, commit(last_batch_)).landing;
}

Task<> InputRemover::commit(std::uint64_t batch) {
  co_await executor_.sleep(Duration::zero());
  RemoveProcessedOp op{std::move(batches_.extract(batch).mapped()), settings_.trash, known_mirrors(state_.cursors())};
  if (may_remove_any()) (void)co_await journal_.commit(std::move(op));
}

}  // namespace gfs::master
