// ChunkWriter: writes to one chunk: locate it -> push the bytes -> let the primary order the write. It has the only
// retry loop of writes.
//
// A fragment keeps its RequestId over all tries, so it is applied once whatever is repeated or lost. The kind of error
// decides what changes from one try to the next (client_cli/client/cluster/retry_policy.h). Tries end with the
// operation's deadline, and the final error says whether a try may have been applied. None will be applied later: every
// later write to the chunk carries a floor above this one (WriteFloors).
//
// The chunk may be another one at the next try, because a shared chunk is copied before it is written to. The bytes are
// then pushed again, under the same id.
//
// Owned by Filesystem; one thread; its tasks must not outlive it.
#pragma once

#include <algorithm>
#include <optional>

#include "base/bytes.h"
#include "client_cli/client/cluster/context.h"
#include "client_cli/client/io/chunk_reader.h"
#include "client_cli/client/io/pace.h"
#include "client_cli/client/io/write_batcher.h"

namespace gfs::client {

// What a sync of a chunk must cover: the latest acknowledged mutation, and the highest handle that one went to.
struct Unsynced {
  std::uint64_t latest = 0;
  ChunkHandle handle;

  void note(std::uint64_t mutation, ChunkHandle to) {
    latest = mutation;
    handle = std::max(handle, to);
  }
};

// The version of a chunk that has acknowledged a mutation or a sync, and the loss stamp that its file had then.
struct Acknowledged : ChunkVersion {
  bus::Stamp loss_stamp = 0;
  Serial serial = {};                               // of the mutation; 0: unknown
  std::optional<std::uint64_t> synced_length = {};  // of the chunk, if it was synced together with the mutation
  Pace::Completion completion = {};                 // of a write
  std::uint64_t length = 0;                         // of the chunk, after a write
  static Acknowledged by(const bus::ChunkLayout& layout) { return {version_of(layout), layout.loss_stamp}; }
};

// What a writer knows about its next sync. A write that precedes one carries its bytes, and the last one also the sync.
enum class SyncHint : std::uint8_t { none, after_more_writes, after_this_write, before_naming };
inline constexpr std::uint64_t kHintedWriteMax = 64 << 10;  // larger writes take the chain, and are synced separately

class ChunkWriter {
 public:
  explicit ChunkWriter(Context& context) : context_(context) {}

  enum class Turn : std::uint8_t { now, reserved };  // Pace::needs_reservation()
  // At most 1 MiB that ends within the chunk. Done when every member has applied it. Gives the chunk's handle.
  // `version`, if not null, receives the version that acknowledged the write.
  Task<ChunkHandle> write(ChunkAt at, std::uint64_t offset, Bytes bytes, Instant deadline,
                          Acknowledged* version = nullptr, SyncHint hint = SyncHint::none, Turn turn = Turn::now) {
    return context_.meter.measure(Meter::Op::write,
                                  try_write(std::move(at), offset, {std::move(bytes)}, deadline, version, hint, turn));
  }
  // Makes a hole of a range within the chunk, as far as the chunk reaches.
  Task<ChunkHandle> punch(ChunkAt at, std::uint64_t offset, std::uint64_t size, Instant deadline,
                          Acknowledged* version) {
    return context_.meter.measure(Meter::Op::write, try_write(std::move(at), offset, {{}, size}, deadline, version,
                                                              SyncHint::after_this_write, Turn::now));
  }
  // Done when everything acknowledged so far is on every member's disk: of chunk `written` or, if a copy has replaced
  // it since, of the copy. Gives the chunk's length; nothing if the chunk was truncated away. `version`, if not null,
  // receives the version that was synced.
  Task<std::optional<std::uint64_t>> sync(ChunkAt at, ChunkHandle written, Instant deadline,
                                          Acknowledged* version = nullptr) {
    return context_.meter.measure(Meter::Op::sync, try_sync(std::move(at), written, deadline, version));
  }
  // The chunk as the master sees it now, perhaps not active; nothing if the file has none there. Never creates one.
  // `loss_stamp`, if not null, receives the file's stamp, or 0 if retention has deleted the chunk.
  Task<std::optional<bus::ChunkLayout>> look(ChunkAt at, Instant deadline, bus::Stamp* loss_stamp = nullptr);
  // A layout with an active version of a chunk that is not shared: from the cache, unless that is no newer than
  // `failed`. `unreachable`: a server that could not be reached just now, for the master to check.
  Task<bus::ChunkLayout> locate(ChunkAt at, ChunkVersion failed, ServerId unreachable, Instant deadline,
                                bool keeps_description = false, bool frees = false);

  // For reading back what was written.
  ChunkReader& reader() { return reader_; }

 private:
  struct Operation;
  // What a write puts into its range: either bytes or a hole.
  struct Content {
    Bytes bytes;
    std::uint64_t hole = 0;
    std::uint64_t size() const { return bytes.size() + hole; }
  };

  Task<ChunkHandle> try_write(ChunkAt at, std::uint64_t offset, Content content, Instant deadline,
                              Acknowledged* version, SyncHint hint, Turn turn);
  Task<std::optional<std::uint64_t>> try_sync(ChunkAt at, ChunkHandle written, Instant deadline, Acknowledged* version);
  Task<Acknowledged> write_as(RequestId id, WriteFloors::Wanted& wanted, ChunkAt at, std::uint64_t offset,
                              Content content, Instant deadline, SyncHint hint, Turn turn);
  // Finds the layout and the primary for the next try. Repeats what fails, or ends with the operation's error.
  Task<bus::Member> next_primary(Operation& operation);
  Task<bus::ChunkLayout> ask_master(ChunkAt at, ChunkVersion failed, ServerId unreachable, Instant deadline,
                                    bool keeps_description, bool frees);
  // After a failed try: prepares the next one, or ends with the operation's error.
  Task<> recover(Operation& operation, Error error, ServerId server = {});

  Context& context_;
  ChunkReader reader_{context_};
  WriteBatcher batcher_{context_};
};

// The layout's primary, or an error that says what the layout lacks.
Result<bus::Member> primary_of(const bus::ChunkLayout& layout);

}  // namespace gfs::client
