// ChunkWrites: the writes of one file that are on their way to its chunks, or have arrived and are not synced.
//
// Writes to the same bytes are never in flight together. In a file that takes appends, a new chunk seals the one before
// at the length that it has then. There, writes go one at a time, and a chunk is filled up before they leave it.
//
// Owned by File; one thread.
#pragma once

#include <functional>
#include <list>
#include <memory>

#include "bus/messages/client/inode.h"
#include "bus/messages/client/master.h"
#include "client_cli/client/io/open_file.h"
#include "client_cli/mount/files/dirty_ranges.h"
#include "client_cli/mount/files/file_view.h"

namespace gfs::mount {

class ChunkWrites {
 public:
  // `ended` is called with the result of each write.
  ChunkWrites(Services& services, FileView& view, std::function<void(Result<>)> ended)
      : services_(services), view_(view), ended_(std::move(ended)) {}

  // Starts the writes of dirty ranges, and calls `starting` before each. The view must be up to date.
  enum class Send : std::uint8_t { whole_blocks, everything, for_sync };
  Task<> send(DirtyRanges& dirty, Send what, std::function<void()> starting);
  // Makes a hole of a range of the file, and counts as a write. No write may be in flight, or start meanwhile.
  Task<> punch(std::uint64_t offset, std::uint64_t size);
  // The file has got chunks of another one, which a restore may take away again.
  void note_shared(const bus::ShareChunks::Reply& last);
  // The end of the writes that were started since forget_sent().
  std::uint64_t sent_end() const { return sent_end_; }
  void forget_sent() { sent_end_ = 0; }
  // In the cluster's offsets: the first byte that was written, and the end of the last chunk that was written to.
  struct Synced {
    std::uint64_t from = bus::SetSize::kNowhere, size = 0;
  };
  // Waits for all writes, and forces them to disk. No write may start meanwhile.
  Task<Synced> sync();
  // Cancels the writes in flight, and forgets the others.
  void abandon();
  // io_error: the master of this log epoch lacks a chunk that was written to.
  Task<> check_epoch(std::uint64_t epoch);
  void note_truncated(std::uint32_t chunks);

  // Adds the bytes in flight that overlap a range.
  void collect(DirtyRanges::Range range, std::vector<Patch>& patches) const;
  bool idle() const { return flying_.empty(); }
  std::uint64_t unsynced() const { return unsynced_; }  // writes, also those in flight
  std::uint64_t bytes() const { return bytes_; }        // in flight

 private:
  client::OpenFile& file();
  bool has_room(DirtyRanges::Range range) const;
  // Becomes ready when a write has ended.
  Future<void> progress() { return progress_.wait(); }
  // The view must be up to date, and has_room() true.
  void start(Patch patch, client::SyncHint hint = client::SyncHint::none);
  // Whether these ranges can all start now, and are small enough to carry their sync.
  bool can_carry_sync(const DirtyRanges& dirty) const;

  // For a range that is sent together with all later ones, right before a sync.
  client::SyncHint hint_for(const DirtyRanges& dirty, DirtyRanges::Range range) const;
  Task<> write(Patch patch, client::SyncHint hint);
  Task<> write_stored(std::uint64_t offset, Bytes bytes, client::SyncHint hint = client::SyncHint::none);
  // Extends the last chunk to its full size, if `offset` lies in a later one.
  Task<> fill_last_chunk(std::uint64_t offset);

  // Set once.
  Services& services_;
  FileView& view_;
  const std::function<void(Result<>)> ended_;

  // State.
  std::unique_ptr<client::OpenFile> file_;  // from the first write on
  std::list<Patch> flying_;
  std::uint64_t bytes_ = 0, unsynced_ = 0, sent_end_ = 0;
  Synced written_;  // since the last sync; `size` is the end of the highest write
  WaitList<> progress_;
  TaskGroup group_;
};

}  // namespace gfs::mount
