// History: the clients' operations and their answers, as input of the checkers.
//
// Data is written in cells of 16 bytes {operation 8, cell number 4, check 4}, so that every byte read names its writer.
// Only the workload adds to it. One thread.
#pragma once

#include <cstdint>
#include <limits>
#include <set>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/time.h"

namespace gfs::sim {

inline constexpr std::uint64_t kCell = 16;

enum class Fate : std::uint8_t { pending, ok, failed, unknown };

struct WriteOp {
  std::uint64_t id = 0;  // 1, 2, ...: position in History::writes + 1
  std::size_t file = 0;
  std::uint64_t offset = 0, size = 0;
  Instant invoked{}, ended{};
  Fate fate = Fate::pending;
  std::uint64_t client = 0;  // which life of which client wrote it
  bool synced = false;       // a later sync has succeeded
  bool alone = false;        // only the primary has acknowledged it, so its fate is unknown until a sync
  std::uint64_t end() const { return offset + size; }
};

struct History {
  std::uint64_t chunk_size = 64ull << 20;
  std::vector<WriteOp> writes;
  std::vector<std::vector<std::uint64_t>> by_file;  // ids
  std::set<std::size_t> lone;                       // files whose acknowledged writes may be lost with one server
  std::vector<std::uint64_t> synced_size;           // of each file: the size that a sync or close has acknowledged
  std::uint64_t ok = 0, failed = 0, unknown = 0, reads = 0;
  Instant last_loss = Instant::min();   // the last time that every machine lost power
  std::vector<std::string> violations;  // "checker: what", in the order in which they were found

  std::uint64_t begin(std::size_t file, std::uint64_t offset, std::uint64_t size, Instant now,
                      std::uint64_t client = 0);
  void end(std::uint64_t id, Fate fate, Instant now);
  // A sync or close that began at `began` succeeded. It covers those of these writes that were acknowledged before it.
  void synced(const std::vector<std::uint64_t>& ids, Instant began);
  // The same for writes that were acknowledged by the primary alone. They count as ending with the sync.
  void synced_alone(const std::vector<std::uint64_t>& ids, Instant began, Instant now);
  // All replicas of a chunk may have lost unsynced bytes: the outcome of unsynced writes is unknown from now on.
  void power_lost(Instant now);
  // Whether a sync may count this write as lost. A salvage can raise the file's loss stamp long after a power cut, and
  // the writer then cannot check bytes that have been overwritten (docs/design/consistency.md#power).
  bool may_count_as_lost(std::uint64_t id) const;
  void found(const std::string& checker, const std::string& what) { violations.push_back(checker + ": " + what); }
};

// The bytes that operation `id` writes at `offset`. Offset and size are multiples of 16.
Bytes content_of(std::uint64_t id, std::uint64_t offset, std::uint64_t size);
// The operation that wrote the cell at `offset`; 0: never written; -1: not a valid cell.
std::int64_t writer_of(const std::uint8_t* cell, std::uint64_t offset);

std::string data_path(std::size_t file);

}  // namespace gfs::sim
