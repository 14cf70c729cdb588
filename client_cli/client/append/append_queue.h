// AppendQueue: records that wait to be appended, and how they are combined into batches.
//
// A batch has records of consecutive sequences, at most `batch_bytes` and 4096 records. Their deadlines are at most
// half a second apart, because all records of a batch get their outcome at the same time. A larger record is a batch by
// itself. The bytes are copied once, into the batch's buffer; a batch of one record keeps that record's buffer. A batch
// never changes afterwards: all its tries have the same id, sizes and digest.
//
// Pure. Owned by FileAppender; one thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <vector>

#include "base/bytes.h"
#include "base/id.h"
#include "base/runtime/task.h"
#include "base/time.h"
#include "client_cli/client/appends.h"

namespace gfs::client {

struct AppendBatch {
  std::uint64_t first = 0;           // sequence of its first record
  std::vector<std::uint32_t> sizes;  // of its records, in order
  Bytes bytes;
  std::vector<std::uint32_t> crcs;  // of its 64 KiB pieces
  std::uint32_t digest = 0;
  Instant deadline;  // the latest of its records, so that no record has less time than it should
  std::vector<Promise<Appended>> promises;
  trace::Ref span;  // that of a sampled record, else of the first
};

class AppendQueue {
 public:
  static constexpr std::size_t kBatchRecordsMax = 4096;
  static constexpr Duration kDeadlinesApartMax = 500ms;
  static constexpr std::size_t kRecordsMax = 65536;
  static constexpr std::uint64_t kBytesMax = 256ull << 20;

  explicit AppendQueue(std::uint64_t batch_bytes) : batch_bytes_max_(batch_bytes), batch_bytes_(batch_bytes) {}

  // Makes the next batches smaller than `batch_bytes`, for flow control.
  void limit_batches(std::uint64_t bytes) { batch_bytes_ = std::min(bytes, batch_bytes_max_); }
  std::uint64_t bytes() const { return bytes_; }

  // `alone`: never in a batch with others. overloaded: too much waits already, and the record was not added.
  Result<Future<Appended>> push(std::uint64_t sequence, Bytes record, bool alone, Instant deadline);

  bool empty() const { return waiting_.empty(); }
  // Whether waiting longer would not make the next batch larger.
  bool full() const;
  // Bytes of the next batch, and the batch itself. The queue must not be empty.
  std::uint64_t next_size() const;
  AppendBatch take();

 private:
  struct Waiting {
    std::uint64_t sequence;
    Bytes record;
    Instant deadline;
    bool alone;
    Promise<Appended> promise;
    trace::Ref span = trace::current;
  };
  // The number of records in the next batch, and their bytes.
  std::pair<std::size_t, std::uint64_t> next() const;

  const std::uint64_t batch_bytes_max_;
  std::uint64_t batch_bytes_;
  std::deque<Waiting> waiting_;
  std::uint64_t bytes_ = 0;  // of all waiting records
};

}  // namespace gfs::client
