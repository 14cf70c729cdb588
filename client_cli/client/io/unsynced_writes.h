// UnsyncedWrites: what a client has written to one file and not synced yet. Every interface syncs through this class, so
// that a successful sync means the same everywhere: all earlier writes are durable.
//
// Acknowledged bytes can be lost in two ways, and the chunkservers would report a successful sync after both:
//
//   power cut   The chunk continues in a new version without them. The file's loss stamp has then risen, and the written
//               ranges are read back. A range without a checksum counts as lost.
//   restore     The file no longer has their chunk. The log epoch has then risen, and the handles are compared. This
//               also covers chunks that were synced before.
//
// A loss is counted, and everything written until then is forgotten. Each user of the file compares the count.
//
// One thread. The context and the writer outlive it.
#pragma once

#include "client_cli/client/io/chunk_writer.h"
#include "client_cli/client/io/written_ranges.h"

namespace gfs::client {

class UnsyncedWrites {
 public:
  // `only_writer`: no other client changes the file, so the ranges are read back after any change of version.
  UnsyncedWrites(Context& context, ChunkWriter& writer, const bus::FileInfo& file, bool only_writer)
      : context_(context), writer_(writer), inode_(file.inode), path_(file.path), only_writer_(only_writer) {}

  void note_write(std::uint32_t index, Acknowledged by, std::uint64_t offset, WrittenRanges::Range range);
  void note_append(std::uint32_t index, Acknowledged by, std::uint64_t offset, WrittenRanges::Range range, bool repeat);
  // The file has got this chunk in this log epoch, and must still have it after a restore. Epoch 0: unknown.
  void note_handle(std::uint32_t index, ChunkHandle given, std::uint64_t epoch);
  // The next sync also covers this chunk, although its content cannot be checked.
  void note_chunk(std::uint32_t index, ChunkHandle handle = {});

  struct Synced {
    std::map<std::uint32_t, Unsynced> chunks;
    std::uint64_t size = 0;  // 0: nothing was written since the last report
    Instant deadline{};      // of the operation
  };
  // Syncs the chunks. The caller then reports the size to the master, and calls reported(). io_error: bytes were lost.
  Task<Synced> sync(Instant deadline);
  void reported(const Synced& synced);
  // Sends the size, unless a restore has lost a chunk.
  Task<> report(bus::SetSize ask, Instant deadline);
  // All three steps, for a file that takes appends.
  Task<> sync_and_report(Instant deadline);
  // For a caller that reports sizes in another way, and has heard of this log epoch. io_error: a chunk was lost.
  Task<> check_epoch(std::uint64_t epoch);

  std::uint64_t losses() const { return losses_; }
  // io_error if bytes were lost since losses() had this value.
  Result<> check(std::uint64_t losses) const;
  void on_loss(std::function<void()> observer) { on_loss_ = std::move(observer); }
  // Counts everything as lost, and returns the error.
  std::unexpected<Error> lose(std::string_view cause);
  // The file has been deleted.
  void clear();
  // This client has truncated the file, which keeps the chunks below this index.
  void note_truncated(std::uint32_t chunks) { handles_.erase(handles_.lower_bound(chunks), handles_.end()); }

  std::uint64_t epoch() const { return epoch_; }
  std::size_t chunks() const { return chunks_.size(); }
  const std::string& path() const { return path_; }

 private:
  struct Chunk {
    Unsynced writes;
    WrittenRanges ranges;
    bus::Stamp loss_stamp = 0;  // the lowest of its writes; 0: unknown
    Acknowledged last;          // the write with the highest version and serial
    bool is_ordered = true;     // the serials of all writes are known
  };
  // Returns the length of the chunk, or 0 if it was truncated away.
  Task<std::uint64_t> sync_chunk(std::uint32_t index, Chunk chunk, Instant deadline);
  // Tells a file that a restore has lost from one that was deleted.
  Task<> fail_with(Error error);

  // Set once.
  Context& context_;
  ChunkWriter& writer_;
  const InodeId inode_;
  const std::string path_;
  const bool only_writer_;
  std::function<void()> on_loss_;

  // State.
  std::uint64_t writes_ = 0;
  std::map<std::uint32_t, Chunk> chunks_;
  std::map<std::uint32_t, ChunkHandle> handles_;  // that the file must still have after a restore
  std::uint64_t epoch_ = 0;                       // in which it had them; 0: unknown
  std::uint64_t latest_epoch_ = 0;                // of any write or sync
  std::uint64_t losses_ = 0;
  Error loss_;
};

// Whether the master has refused a request because its `epoch` is over.
bool is_epoch_refusal(const Error& error);
Task<std::uint64_t> ask_epoch(Context& context);

// One error for several failed parts: the first error, with the reasons of all.
Error joined(std::vector<Error> errors);

}  // namespace gfs::client
