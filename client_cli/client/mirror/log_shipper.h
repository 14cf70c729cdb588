// LogShipper: keeps the copy of one log up to date, with every byte at the same offset.
//
// The end of the copy is the only position. The copy is continued only while its first and last bytes are also in the source.
// Otherwise the log was replaced or truncated: the old copy is set aside, and the log is copied from its start.
// Appends produce no events, so an active log is followed at its chunkserver. A shipper is not used after an error.
#pragma once

#include "client_cli/client/mirror/context.h"

namespace gfs::mirror {

// Whether the target's file `name` is a beginning of the log. Only both ends are compared, unless `thorough`.
Task<bool> is_start_of(Context& context, std::string name, ClusterFile& log, bool thorough);

class LogShipper {
 public:
  // `bursts` limits the number of logs that hold data in memory.
  LogShipper(Context& context, Semaphore& bursts, std::string name)
      : context_(context), bursts_(bursts), name_(std::move(name)) {}

  // Copies the log up to its present end, durably. Returns false if the name must be compared again.
  Task<bool> copy(Doubt doubt);
  // After copy(): ships new records, and does the work of Lane::log for this name. Ends when copy() is needed again.
  Task<> follow();
  // An event of this log has arrived.
  void wake();
  WallMs last_active() const { return last_active_; }

 private:
  Task<> set_aside();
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
  Semaphore& bursts_;
  const std::string name_;
  std::unique_ptr<ClusterFile> source_;
  std::unique_ptr<LogSink> sink_;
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
