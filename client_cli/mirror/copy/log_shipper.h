// LogShipper: keeps the copy of one log up to date. Its positions are those of positions_in() the target.
//
// The end of the copy is the only position. The copy is continued only while its first and last bytes are also in the source.
// Otherwise the log was replaced or truncated, or retention has left nothing to compare. The old copy is then set aside,
// and the log is copied from its start.
// After a change of the revision, all bytes are compared.
// Appends produce no events, so an active log is followed at its chunkserver. A shipper is not used after an error.
#pragma once

#include <map>

#include "client_cli/mirror/copy/log_comparison.h"
#include "client_cli/mirror/copy/staging.h"

namespace gfs::mirror {

class LogShipper {
 public:
  // The revisions at which copies were equal to their logs. Revision 0 needs no entry.
  using Compared = std::map<InodeId, std::uint64_t>;

  // `bursts` limits the number of logs that hold data in memory.
  LogShipper(Context& context, Staging& staging, Semaphore& bursts, Compared& compared, std::string name)
      : context_(context), staging_(staging), bursts_(bursts), compared_(compared), name_(std::move(name)) {}

  // Copies the log up to its present end, durably. `is_damaged`: the existing copy cannot be read.
  Task<Copied> copy(Doubt doubt, bool is_damaged = false);
  // After copy(): ships new records, and does the work of Lane::log for this name. Ends when copy() is needed again.
  Task<> follow();
  // An event of this log has arrived. After one of a chunk, the log may continue in another chunk or on other servers.
  void wake(bool chunk_changed = false);
  WallMs last_active() const { return last_active_; }

 private:
  // Opens the source, and compares the copy with it. Returns nothing if the source is not a log.
  Task<std::optional<Likeness>> open_source(std::optional<Entry> there, Doubt doubt);
  // Waits a moment for a writer that has begun a new revision.
  Task<std::uint64_t> read_revision();
  Task<> set_aside(Likeness likeness = Likeness::different);
  void report_missed(std::uint64_t bytes);
  Task<std::unique_ptr<ClusterFile>> open_log() { return context_.source.open(name_, positions_in(context_.target)); }
  std::uint64_t end() const { return sink_->end(); }
  // Returns the next bytes for the copy.
  Task<client::Written> read_next();
  // Returns whether there was anything to ship.
  Task<bool> ship();
  Task<> check_source_has(std::uint64_t start, std::string expected);
  Task<> sync();
  Task<> unless_sealed(Task<> step);
  // Makes everything durable that the source has now. Returns false if the name belongs to another file.
  Task<bool> settle();
  Task<> set_attributes();
  Task<> poll();

  Context& context_;
  Staging& staging_;
  Semaphore& bursts_;
  Compared& compared_;
  const std::string name_;
  std::unique_ptr<ClusterFile> source_;
  std::unique_ptr<transfer::LogSink> sink_;
  std::uint64_t revision_ = 0;
  std::string tail_;    // the last bytes of the copy
  std::string border_;  // a few bytes from the start of a record, which identify it even if the tail is only padding
  std::uint64_t border_offset_ = 0;
  std::uint64_t unsynced_ = 0;
  std::optional<bus::Attributes> attributes_;  // as last set
  bool time_outdated_ = false;
  WallMs last_active_ = 0;
  bool has_news_ = true;
  std::optional<std::uint64_t> polled_at_;
  WaitList<> woken_;
  TaskGroup polling_;
};

}  // namespace gfs::mirror
