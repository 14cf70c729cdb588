// WrittenChunks: tracks the chunks that were modified since the last report to the master, and when each report is due.
//
// A chunk is due when nothing was written to it for kQuiet, or after kLongest of writing. Writers usually report their
// files themselves before that, and the master then has nothing to record.
//
// At most one entry for each chunk that this server holds. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "base/id.h"
#include "base/time.h"

namespace gfs::chunkserver {

class WrittenChunks {
 public:
  static constexpr Duration kQuiet = 10s, kLongest = 60s;

  struct Written {
    Instant first{}, last{};
    std::int64_t overwritten_ms = 0;  // the time of the last overwrite, on the master's clock; 0: none
    bool synced = false;              // a writer has synced since then
    Instant overwritten_at{};

    // The time of the last overwrite, if the master's clock now shows `master_ms`. An election sets that clock back.
    std::int64_t date(Instant now, std::int64_t master_ms) const {
      return std::min(overwritten_ms, std::max<std::int64_t>(master_ms - to_ms(now - overwritten_at), 1));
    }
  };

  // `overwritten_ms`: 0 if only new bytes were written.
  void note(ChunkHandle handle, Instant now, std::int64_t overwritten_ms) {
    auto [at, first] = chunks_.try_emplace(handle, Entry{{now, now}, now + kQuiet});
    Written& written = at->second.written;
    if (first) due_.emplace(at->second.due, handle);
    written.last = now;
    if (overwritten_ms == 0) return;
    written.synced = false;
    written.overwritten_at = now;
    written.overwritten_ms = std::max(written.overwritten_ms, overwritten_ms);
  }
  // The chunk must have been noted.
  void make_due(ChunkHandle handle, Instant now) {
    Entry& entry = chunks_.at(handle);
    entry.written.first = now - kLongest;
    due_.erase({std::exchange(entry.due, now), handle});
    due_.emplace(now, handle);
  }
  void note_synced(ChunkHandle handle) {
    auto found = chunks_.find(handle);
    if (found != chunks_.end()) found->second.written.synced = true;
  }
  // The fork replaces the source in a file, and the master can then no longer tell whose bytes the source's were.
  void note_fork(ChunkHandle source, ChunkHandle fork, Instant now) {
    const auto found = chunks_.find(source);
    if (found != chunks_.end() && found->second.written.overwritten_ms != 0) put_back(fork, found->second.written, now);
  }

  bool has_overwrite(ChunkHandle handle) const {
    const auto found = chunks_.find(handle);
    return found != chunks_.end() && found->second.written.overwritten_ms != 0;
  }

  // Removes and returns up to `most` chunks that are due, oldest first.
  std::vector<std::pair<ChunkHandle, Written>> take(Instant now, std::size_t most) {
    std::vector<std::pair<ChunkHandle, Written>> out;
    while (out.size() < most && !due_.empty() && due_.begin()->first <= now) {
      const ChunkHandle handle = due_.begin()->second;
      due_.erase(due_.begin());
      auto found = chunks_.find(handle);
      const Written& written = found->second.written;
      const Instant due = std::min(written.last + kQuiet, written.first + kLongest);
      if (due > now) {
        found->second.due = due;
        due_.emplace(due, handle);
        continue;
      }
      out.emplace_back(handle, written);
      chunks_.erase(found);
    }
    return out;
  }
  // Requeues a chunk whose report failed. It is due again after kQuiet.
  void put_back(ChunkHandle handle, const Written& written, Instant now) {
    note(handle, now, 0);
    Written& queued = chunks_.at(handle).written;
    queued.synced = written.synced && queued.overwritten_ms == 0;
    queued.overwritten_ms = std::max(queued.overwritten_ms, written.overwritten_ms);
    queued.overwritten_at = std::max(queued.overwritten_at, written.overwritten_at);
  }

 private:
  struct Entry {
    Written written;
    Instant due{};  // the earliest possible time; take() recomputes it
  };
  std::map<ChunkHandle, Entry> chunks_;
  std::set<std::pair<Instant, ChunkHandle>> due_;
};

}  // namespace gfs::chunkserver
