// Appender: appends records to a file, each exactly once; Filesystem::open_appender gives one.
//
// Used on the Filesystem's thread. It may be let go of on any thread; it ends with the Filesystem.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/bytes.h"
#include "base/id.h"
#include "base/runtime/task.h"
#include "bus/messages/types.h"

namespace gfs::client {

using bus::FileInfo;

// Where an appended record is.
struct Appended {
  ChunkHandle handle;        // of the chunk that holds it (0 if a repeat was answered by a later chunk)
  std::uint64_t offset = 0;  // in the file
  std::uint64_t length = 0;
  RequestId request;
  bool repeat = false;  // an earlier try had appended it
};

struct AppendOptions {
  // A writer that keeps its id over a restart, and continues its own sequences, may repeat the records whose outcome it
  // does not know: each is still appended once. Such a writer's records travel one by one, because a repeat must be the
  // same request as the first try. Nil: a fresh id.
  ClientId client;
  // An earlier life of this writer may have sent the records up to this sequence, but not before `asked_ms`, a time of
  // the master in ms (an Appender::now_ms() of that life; 0: unknown), and no record after them. Repeats so old that no
  // server remembers them are refused (record_expired), not executed again. 0: nothing is a repeat.
  std::uint64_t repeats_to = 0;
  std::int64_t asked_ms = 0;
  std::uint64_t next_sequence = 1;   // of the first record
  std::uint64_t batch = 1ull << 20;  // bytes of records that travel together when several wait
  std::size_t in_flight = 16;        // batches; at most 64
  std::uint32_t replicas = 0;        // if the file is created
};

// Each record is appended atomically, at one offset on all replicas, exactly once, in this writer's order. Several
// appends may be under way; records that wait while a batch is under way travel together in the next one.
//
// A record of unknown outcome (deadline) can be repeated under its own sequence only by a writer that keeps its id.
// Without a kept id records travel in batches, and one record of a batch cannot be repeated alone. No later record of
// this appender is executed before such a record, and the record is never executed after a later one.
//
// Appenders that one Filesystem opened for the same file with the same options, and without a kept id, are one writer:
// their records travel together and share sequences.
//
// A batch has one deadline: a record may get its outcome up to half a second after its own deadline.
class Appender {
 public:
  virtual ~Appender() = default;
  virtual const FileInfo& info() const = 0;
  // At most 16 MiB. Done when every member has the record. Errors: too_large, invalid_argument (empty), and those of a
  // write. overloaded: too many records wait already; the record was not appended, and its sequence is not used again.
  virtual Task<Appended> append(Bytes record) = 0;
  // The same under a sequence that the caller chooses (a repeat, perhaps by another process). The sequence must not be
  // lower than earlier ones, unless it repeats one of them, which takes a kept id (else record_expired). conflict: the
  // sequence was used for another record.
  virtual Task<Appended> append_as(std::uint64_t sequence, Bytes record) = 0;
  // The master's time in ms, or a little earlier (as of the cached layout). A writer that keeps its id stores it with
  // the sequences it uses afterwards: AppendOptions::asked_ms. Like an append, it locates the file's last chunk, and
  // creates one if there is none.
  virtual Task<std::int64_t> now_ms() = 0;
  // Done when what was appended so far is on every member's disk and the master knows the size. io_error: a power cut
  // or a restore has lost records; every later sync() and close() of this Appender fails, too.
  virtual Task<> sync() = 0;
  virtual Task<> close() = 0;
};

}  // namespace gfs::client
