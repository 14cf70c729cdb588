// Appender: appends records to a file, each exactly once; Filesystem::open_appender gives one.
//
// Use it on the Filesystem's thread. It may be released on any thread, and is destroyed with the Filesystem at the
// latest.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/bytes.h"
#include "base/id.h"
#include "base/runtime/task.h"
#include "bus/messages/types.h"

namespace gfs::client {

using bus::AppendKind;
using bus::FileInfo;

// Where an appended record is.
struct Appended {
  ChunkHandle handle;        // the chunk that holds it; 0 if a later chunk replied to a retry
  std::uint64_t offset = 0;  // in the file
  std::uint64_t length = 0;
  RequestId request;
  bool repeat = false;        // an earlier attempt had already appended it
  std::uint64_t address = 0;  // internal: `offset` plus the gaps before it (bus/files/file_map.h)
  bool expired = false;  // retention has deleted this repeat, so `offset` is only some offset before the file's begin
};

struct AppendOptions {
  // A writer that keeps its id and sequence numbers across restarts can retry records with an unknown outcome, and each
  // is still appended once. Its records are not batched, because a retry must be identical to the first request. If
  // this is nil, a new id is generated.
  ClientId client;
  // A previous run of this writer may have sent the records up to sequence `repeats_to` (0: none), but no later ones.
  // It did not send them before `asked_ms`, a value of Appender::now_ms() from that run. A retry that is too old for
  // the servers to remember fails with record_expired instead of being executed again. The open fails without that time,
  // unless `client` is the id of a job that this client is working on.
  std::uint64_t repeats_to = 0;
  std::int64_t asked_ms = 0;
  std::uint64_t next_sequence = 1;   // of the first record
  std::uint64_t batch = 1ull << 20;  // the maximum size of a batch of records, in bytes
  std::size_t in_flight = 16;        // batches; at most 64
  std::uint32_t replicas = 0;        // if the file is created
  // The first append to a file fixes its kind, and appends of the other kind fail with invalid_argument. A RecordWriter
  // sets this for its appender.
  AppendKind kind = AppendKind::raw;
};

// Each record is appended atomically, at one offset on all replicas, exactly once, in this writer's order. Several
// appends may be in progress. Records that arrive while a batch is in flight are combined into the next batch.
//
// Only a writer with a persistent id can retry a record whose outcome is unknown (deadline). Other writers send
// batches, and a single record of a batch cannot be retried. Such a record is never executed after a later record of
// the same appender.
//
// Appenders without a persistent id act as one writer if the same Filesystem opened them for the same file with the
// same options. They share batches and sequence numbers.
//
// A batch has one deadline: a record may get its outcome up to half a second after its own deadline.
class Appender {
 public:
  virtual ~Appender() = default;
  virtual const FileInfo& info() const = 0;
  // Changes AppendOptions::kind. Call it before the first append.
  virtual void set_kind(AppendKind kind) = 0;
  // At most 16 MiB. Done when every member has the record. Errors: too_large, invalid_argument (empty), and those of a
  // write. overloaded: too many records wait already; the record was not appended, and its sequence is not used again.
  virtual Task<Appended> append(Bytes record) = 0;
  // Like append(), with a sequence that the caller chooses, for example to retry another process's record. The sequence
  // must not decrease except for a retry, which needs a persistent id (else record_expired). Fails with conflict if the
  // sequence was used for a different record.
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
