// EvictedAppends: the append records that the chunks of one disk no longer have space for.
//
// A chunk stores the records of 4096 writers. Each job of a queue is a writer, so a fast queue replaces them within
// seconds. This table recognizes retries for much longer. It is only in memory, so it also tracks since when it is
// complete for each chunk. An older retry is refused, and never executed again.
//
// A chunk inherits the entries of its predecessor in the file, or of the chunk that it was forked from.
//
// Part of a ChunkStore; pure.
#pragma once

#include <deque>
#include <map>

#include "chunkserver/format/append_records.h"

namespace gfs::chunkserver {

class EvictedAppends {
 public:
  static constexpr std::size_t kEntriesMax = 262'144;
  static constexpr std::int64_t kKeptMs = 24 * AppendRecords::kKeptMs;

  explicit EvictedAppends(std::size_t entries_max = kEntriesMax) : entries_max_(entries_max) {}

  // These three do what the functions of AppendRecords do, with `records` as those of the chunk.
  Result<std::optional<AppendRecord>> check(ChunkHandle chunk, const AppendRecords& records, AppendRecords::Ask ask,
                                            std::uint64_t pending_last) const;
  void add(ChunkHandle chunk, AppendRecords& records, ClientId client, const AppendRecord& record);
  void import(ChunkHandle chunk, AppendRecords& records, const AppendRecords& earlier, std::int64_t now_ms);

  void note_sealed(ChunkHandle chunk, const AppendRecords& records);
  void note_forked(ChunkHandle source, ChunkHandle copy);
  // The chunk has moved here from the disk of `other`.
  void copy_from(const EvictedAppends& other, ChunkHandle chunk);
  // The chunk has received its content from another server.
  void forget(ChunkHandle chunk) { histories_.erase(chunk); }

 private:
  // Entries are numbered in the order of their eviction.
  struct History {
    bool owns(std::uint64_t history, std::uint64_t number) const;  // an entry, also by inheritance

    std::uint64_t id = 0;
    std::map<std::uint64_t, std::uint64_t> inherited;  // by the id of an ancestor: its entries below this number
    std::int64_t missing_ms = 0;                       // records up to this time may never have been entered
    std::uint64_t used = 0;                            // the number after its latest entry
    std::uint32_t sealed_digest = 0;                   // by which its successor's import is recognized
  };
  struct Entry {
    std::uint64_t history = 0, number = 0;
    AppendRecord record;
  };
  using Entries = std::multimap<ClientId, Entry>;

  AppendRecords::Evicted collector(ChunkHandle chunk, std::int64_t expired_ms);
  History& begin_history(ChunkHandle chunk, History history);
  void drop_old(std::int64_t now_ms);

  const std::size_t entries_max_;
  std::map<ChunkHandle, History> histories_;
  Entries entries_;
  std::deque<Entries::iterator> order_;
  std::uint64_t next_number_ = 0, last_history_ = 0;
  std::int64_t dropped_ms_ = 0;  // entries up to this time may have been dropped
};

}  // namespace gfs::chunkserver
