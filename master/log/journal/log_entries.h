// LogEntries: reads the entries of the log for shadows and tools, in pieces.
//
// Recent entries come from memory, older ones from the segment files. Only durable and applied entries are returned.
//
// A piece has a bounded size, and a bounded number of pieces is read from disk at once: more are refused as overloaded.
//
// Owned by Master; lives on its loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/disk/disk.h"
#include "base/runtime/executor.h"
#include "master/log/journal/log_store.h"
#include "master/log/journal/recent_log.h"
#include "master/log/journal/segment_cursor.h"

namespace gfs::master {

// A reader of the log, such as a shadow.
struct EntryReader {
  Instant heard{};
  bool checked = false;                 // the reader follows this log: compared once per connection
  std::optional<SegmentCursor> cursor;  // its position in the segment files
};

// The recent readers of the log. A reader is forgotten ten seconds after its last call.
class EntryReaders {
 public:
  explicit EntryReaders(std::size_t most) : most_(most) {}

  // The reader on this route; null: there are too many.
  std::shared_ptr<EntryReader> admit(const std::string& route, Instant now);
  // The same, but replaces the reader that was silent longest if there are too many. That one must find its position
  // again.
  std::shared_ptr<EntryReader> replace(const std::string& route, Instant now);
  std::size_t count(Instant now) const;

 private:
  const std::size_t most_;
  std::map<std::string, std::shared_ptr<EntryReader>> readers_;
};

class LogEntries {
 public:
  struct Settings {
    std::uint64_t epoch = 1;    // of new entries
    std::size_t reads_max = 2;  // from disk at the same time
  };
  // Consecutive entries of one log epoch and term.
  struct Piece {
    std::uint64_t epoch = 0;
    std::uint64_t first = 0;
    std::vector<std::uint32_t> sizes;  // 0: a mark, which changes nothing
    Bytes payload;                     // the entries, one after the other
  };
  // Counts as one read from disk while it exists.
  class Reading {
   public:
    explicit Reading(std::size_t& count) : count_(&count) { ++*count_; }
    Reading(Reading&& other) noexcept : count_(std::exchange(other.count_, nullptr)) {}
    ~Reading() {
      if (count_ != nullptr) --*count_;
    }

   private:
    std::size_t* count_;
  };

  LogEntries(Executor& executor, Disk& disk, const LogStore& log, const RecentLog& recent, Settings settings)
      : executor_(executor), disk_(disk), log_(log), recent_(recent), settings_(settings) {}

  // True if the log still has all entries after `after`.
  bool reaches(std::uint64_t after) const { return after + 1 >= log_.first_index() && after <= recent_.last(); }
  // The entries after `after`: as many as fit into `bytes`, but at least one. The log must reach `after`, and have
  // entries after it. overloaded; unavailable (the segment is being removed); corrupt.
  Task<Piece> read_after(std::uint64_t after, std::size_t bytes, std::shared_ptr<EntryReader> reader);
  // One entry, which the log must have.
  Task<Bytes> entry(std::uint64_t index, std::shared_ptr<EntryReader> reader);
  // overloaded.
  Result<Reading> begin_reading();

  // Called when a segment cannot be read.
  std::function<void()> on_damage = [] {};

 private:
  Piece recent_after(std::uint64_t after, std::size_t bytes) const;
  Task<Piece> older_after(std::uint64_t after, std::size_t bytes, std::shared_ptr<EntryReader> reader);
  // A cursor whose next entry is `index`.
  Task<SegmentCursor> cursor_at(std::uint64_t index, std::shared_ptr<EntryReader> reader);

  Executor& executor_;
  Disk& disk_;
  const LogStore& log_;
  const RecentLog& recent_;
  const Settings settings_;
  std::size_t reads_ = 0;
};

}  // namespace gfs::master
