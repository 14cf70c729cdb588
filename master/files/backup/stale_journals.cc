#include "master/files/backup/stale_journals.h"

#include "base/check.h"
#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "master/state/epoch.h"
#include "master/state/namespace/database_journals.h"
#include "master/state/namespace/path.h"

namespace gfs::master {

void StaleJournals::note(const bus::MarkJournals::Mark& mark) {
  bus::MarkJournals::Mark& latest = latest_[{mark.database, mark.companion}];
  latest.began = std::max(latest.began, mark.began);
  latest.ended = std::max(latest.ended, mark.ended);
  const std::map<std::uint32_t, InodeId> journals = journals_of(state_.names(), mark.database);
  const auto found = journals.find(mark.companion);
  // A database in a pack is as old as the backup.
  if (found == journals.end() || state_.chunks().part(mark.database) || MUTANT("stale_journal_stays")) return;
  const Inode& file = *state_.names().inode(found->second);
  const RestorePoint::Cut& cut = state_.restored().cut();
  if (found->second > inodes_of(state_.epoch()) || file.chunks == 0) return;
  const bool has_ended =
      mark.ended > bus::stamp_of(cut.epoch, cut.index) && mark.ended < bus::stamp_of(state_.epoch(), 0);
  const bool is_superseded = state_.chunks().part(found->second) && mark.applied_ns > file.ctime_ns;
  if (has_ended || is_superseded) stale_.insert(found->second);
}

// Nothing can replace such a journal, and the database may hold a part of the transaction that it would have repaired.
Task<> StaleJournals::report_lost() {
  const RestorePoint::Cut& cut = state_.restored().cut();
  for (; !latest_.empty(); latest_.erase(latest_.begin())) {
    const auto [key, mark] = *latest_.begin();
    const bool is_lost =
        mark.began > bus::stamp_of(cut.epoch, cut.index) && mark.began < bus::stamp_of(state_.epoch(), 0);
    if (!is_lost || mark.ended >= mark.began || !state_.check_file(key.first) || state_.chunks().part(key.first))
      continue;
    log::error("journal_lost", {{"database", state_.names().name_of(key.first)},
                                {"why", "its journal was created after the backup, and was still in use"},
                                {"then", "check the database before you use it"}});
    (void)co_await journal_.commit(DoubtFileOp{.inode = key.first, .lost_journal = true});
  }
}

Task<> StaleJournals::set_aside() {
  co_await report_lost();
  for (; !stale_.empty(); stale_.erase(stale_.begin())) {
    const InodeId file = *stale_.begin();
    if (!state_.check_changeable_file(file)) continue;
    const std::string path = state_.names().path_of(file);
    if (state_.names().find(path).value_or(InodeId()) != file) continue;  // it is in the trash
    RenameOp op{path, path};
    for (int number = 1; state_.names().find(op.target); ++number) {
      const std::string suffix = fmt::format(".stale-{}", number);
      op.target = path.substr(0, std::min(path.rfind('/') + 1 + kComponentMax, kPathMax) - suffix.size()) + suffix;
    }
    CHECK(file <= inodes_of(state_.epoch()), "a journal that was created after the restore is never stale");
    CHECK(!op.replace && op.target != path, "a stale journal gets a free name");
    (void)co_await journal_.commit(op);
    PROBE("a restored master set a stale journal aside");
    log::warn("journal_set_aside", {{"path", path}, {"as", op.target}, {"why", "its database is newer"}});
  }
}

}  // namespace gfs::master
