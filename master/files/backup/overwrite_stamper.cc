#include "master/files/backup/overwrite_stamper.h"

#include <algorithm>

#include "base/log.h"
#include "base/mutant.h"
#include "bus/codec/codec.h"
#include "master/cluster/layout/change_stamp.h"
#include "master/state/backup/lost_writes.h"

namespace gfs::master {

namespace {

constexpr std::size_t kStampedFilesMax = 1 << 16, kConcurrentStamps = 16;
constexpr Duration kAfterFailedStamp = 2s;
constexpr std::string_view kOverwriteEvent = "file.changed";
// How far a new leader looks back.
constexpr WallMs kRecentMs = 300'000;
constexpr std::uint64_t kRecentEntries = 10'000;
constexpr int kFailedReadsMax = 8;

void warn_of_missing_stamp(InodeId file, const std::string& why) {
  log::write_limited(log::Level::warn, "overwrite_not_stamped", {{"file", file}, {"why", why}});
}

}  // namespace

void OverwriteStamper::note(const std::vector<bus::Event>& events) {
  if (MUTANT("overwrite_not_stamped")) return;
  const PackHolds& holds = state_.pack_holds();
  if (std::exchange(backup_, holds.last_backup()) != backup_ || noted_.size() >= kStampedFilesMax) noted_.clear();
  for (const bus::Event& event : events) {
    if (event.kind != kOverwriteEvent || !holds.backup_has(event.inode) || noted_.contains(event.inode) ||
        !is_overwritten_in_place(state_, event.inode))
      continue;
    if (was_written_in_lost_log(state_, event.inode)) continue;  // the restored master has only logged that
    if (due_.size() >= kStampedFilesMax) return warn_of_missing_stamp(event.inode, "too many files are waiting");
    // A backup that is still being written may get this change, and lack the next one.
    if (!backups_.is_being_written()) noted_.insert(event.inode);
    due_[event.inode] = state_.names().inode(event.inode)->ctime_ns - 1;
    start_stamps();
  }
}

Task<> OverwriteStamper::take_over(EventLog& log) {
  if (state_.pack_holds().last_backup() == 0 || MUTANT("election_drops_stamps")) co_return;
  const WallMs since = std::max(state_.pack_holds().last_backup(), state_.last_time() - kRecentMs);
  const bus::EventPosition end = log.last();
  bus::EventPosition at{end.epoch, end.index - std::min(end.index, kRecentEntries), bus::EventPosition::kWhole};
  for (int failures = 0; failures < kFailedReadsMax;) {
    at = std::max(at, log.oldest());
    if (at >= std::min(end, log.last())) co_return;
    const Result<std::shared_ptr<const EventBlock>> read = co_await log.block_after(at).outcome();
    if (read) {
      note(overwrites_in(**read, at, since));
      at = (*read)->through;
    } else {
      ++failures;
    }
    co_await endpoint_.executor().sleep(read ? 1ms : kAfterFailedStamp);
  }
}

std::vector<bus::Event> OverwriteStamper::overwrites_in(const EventBlock& block, bus::EventPosition after,
                                                        WallMs since) const {
  std::vector<bus::Event> found;
  for (std::size_t number = block.first_after(after); number < block.places.size(); ++number) {
    if (!block.event(number).contains(kOverwriteEvent)) continue;
    Result<bus::Event> event = bus::decode<bus::Event>(Bytes::of(std::string(block.event(number))));
    const Inode* file = event ? state_.names().inode(event->inode) : nullptr;
    if (file != nullptr && file->written >= since) found.push_back(*std::move(event));
  }
  return found;
}

// The files take turns, so that those which fail again and again do not keep the others waiting.
void OverwriteStamper::start_stamps() {
  for (std::size_t left = due_.size(); left > 0 && stamping_.size() < kConcurrentStamps; --left) {
    const auto next = due_.upper_bound(last_turn_);
    last_turn_ = (next == due_.end() ? due_.begin() : next)->first;
    if (stamping_.insert(last_turn_).second) tasks_.spawn(take_turn(last_turn_));
  }
}

Task<> OverwriteStamper::take_turn(InodeId file) {
  co_await endpoint_.executor().sleep(1ms);  // the journal is still applying the change
  while (backups_.is_being_written()) co_await endpoint_.executor().sleep(1s);
  const std::int64_t ctime_ns = due_.extract(file).mapped();
  (void)co_await stamp(file, ctime_ns).outcome();
  stamping_.erase(file);
  start_stamps();
}

Task<> OverwriteStamper::stamp(InodeId file, std::int64_t ctime_ns) {
  const Result<> done = co_await stamp_overwrite(state_, servers_, layout_, endpoint_, file, ctime_ns).outcome();
  if (!is_overwritten_in_place(state_, file)) co_return;
  if (done) co_return log::info("overwrite_stamped", {{"file", file}});
  warn_of_missing_stamp(file, done.error().text());
  // A copy of a shared chunk must not compete with writers for the last space. The next overwrite tries again.
  if (done.error().code == Code::no_space) {
    noted_.erase(file);
  } else {
    due_.try_emplace(file, ctime_ns);
  }
  co_await endpoint_.executor().sleep(kAfterFailedStamp);
}

}  // namespace gfs::master
