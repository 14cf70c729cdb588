#include "master/queues/input_remover.h"

#include "master/expiry/slow_readers.h"

namespace gfs::master {

Task<> InputRemover::remove_due(std::vector<InodeId> files) {
  std::erase_if(files,
                [this](InodeId file) { return removable_name(state_, file).value == 0 || may_have_writer(file); });
  if (files.empty() || state_.restored().is_unsettled() || !settings_.held_back().empty()) co_return;
  RemoveProcessedOp op{{}, settings_.trash, known_mirrors(state_.cursors())};
  std::erase_if(files, [&](InodeId file) {
    const InodeId name = removable_name(state_, file);
    return journal_.now() - arrival_of(state_, name) < to_ms(kMirrorWait) &&
           std::ranges::any_of(op.mirrors, [&](const auto& mirror) { return may_lack(mirror, state_, name); });
  });
  for (std::span<const InodeId> rest(files); !rest.empty(); rest = rest.subspan(op.files.size())) {
    const std::span<const InodeId> some = rest.first(std::min(rest.size(), RemoveProcessedOp::kFilesMax));
    op.files.assign(some.begin(), some.end());
    (void)co_await journal_.commit(op);
  }
}

Task<> InputRemover::run() {
  constexpr std::size_t kExaminedPerSecond = 4096;
  began_ = journal_.now();
  DirectoryGroups::Key in_group;
  for (InodeId after;;) {
    co_await executor_.sleep(1s);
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

bool InputRemover::may_have_writer(InodeId file) {
  constexpr WallMs kReportedMs = 3000;  // after the open
  if (state_.mounts().all().empty()) return false;
  const Inode& inode = *state_.names().inode(file);
  const WallMs now = journal_.now();
  const bool awaits_reports = inode.written <= began_ && now < began_ + bus::MountLook::kOpenMs / 2;
  return awaits_reports || !settings_.open.is_complete() || settings_.open.is_written(file) ||
         (inode.appends && now < inode.written + kReportedMs);
}

}  // namespace gfs::master
