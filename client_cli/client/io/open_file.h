// OpenFile: the File an application holds. It splits ranges at chunk and fragment borders, bounds the bytes in flight,
// and remembers which chunks sync() must force to disk.
//
// * Its callers name bytes by their offsets. Its state and its private functions use addresses (bus/files/file_map.h).
// * All writes together have at most Settings::window bytes in flight, all reads kReadsMax pieces of 1 MiB. Under load both
//   are less, and over a long and fast connection they are more (Pace).
// * A fragment is atomic, so Pace makes fragments smaller only where no other writer can tell: in a file that has no name
//   yet, and where a mount extends a file.
// * The deadline of an operation moves on with each part that is done.
// * If append() fails to write some bytes, the next append() returns the error, and so does every later sync() and
//   close(): the file has a gap there, so nothing after it may count as safe. The outcome is that of these bytes.
// * A write() of several fragments that fails in one of them may have been applied in part; its error then says that it
//   may have happened.
// * Once acknowledged bytes have been lost (UnsyncedWrites), every sync() and close() fails.
// * While a file that has no name yet is small, its bytes stay in memory (HeldBytes).
//
// Destroyed before the Filesystem it came from. One thread.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "base/runtime/task_group.h"
#include "client_cli/client/cluster/context.h"
#include "client_cli/client/cluster/fragments.h"
#include "client_cli/client/file.h"
#include "client_cli/client/io/chunk_reader.h"
#include "client_cli/client/io/chunk_writer.h"
#include "client_cli/client/io/file_map.h"
#include "client_cli/client/io/held_bytes.h"
#include "client_cli/client/io/in_flight.h"
#include "client_cli/client/io/pace.h"
#include "client_cli/client/io/read_ahead.h"
#include "client_cli/client/io/unsynced_writes.h"
#include "client_cli/client/io/write_claim.h"

namespace gfs::client {

class OpenFile final : public File {
 public:
  // writing_new: open() has created the file. writing_unfinished: it has no name yet (Filesystem::begin_file).
  // writing_mounted: a mount writes, and assumes that others do not write to the same bytes before it has synced them.
  // It translates by itself, and passes addresses. reading_by_address: see open_by_address().
  enum class For : std::uint8_t {
    reading,
    reading_by_address,
    writing,
    writing_new,
    writing_unfinished,
    writing_mounted
  };
  // `map` translates the offsets up to `info.size`.
  OpenFile(Context& context, ChunkReader& reader, ChunkWriter& writer, FileInfo info, For purpose,
           ChunkReader::End end = {}, FileMap map = {});

  const FileInfo& info() const override { return info_; }
  std::uint64_t size() const override { return map_.shown_size(size_); }
  bool in_doubt() const override { return in_doubt_; }
  std::uint64_t first_unsettled() const override { return first_unsettled_; }
  Executor& executor() const override { return context_.executor; }

  Task<Bytes> read(std::uint64_t offset, std::uint64_t size) override;
  Task<Bytes> read_exactly(std::uint64_t offset, std::uint64_t size) override;
  Task<Bytes> next() override;
  void seek(std::uint64_t offset) override { ahead_.seek(map_.locate(offset).offset); }
  Task<Written> read_written(std::uint64_t offset) override;
  Task<> write(std::uint64_t offset, Bytes bytes) override { return write(offset, std::move(bytes), SyncHint::none); }
  Task<> write(std::uint64_t offset, Bytes bytes, SyncHint hint);
  Task<> append(Bytes bytes) override;
  Task<> sync() override;
  Task<> close() override;

  // Both functions act on this file, whichever path it has now. stat() reports the size that size() does.
  Task<FileInfo> stat();
  // Syncs earlier writes first. not_found: the file was removed, or has no name yet.
  Task<> truncate(std::uint64_t size);
  // Makes a hole of a range of addresses within a chunk that exists. It counts as a write.
  Task<> punch(std::uint64_t offset, std::uint64_t size);
  // Like sync(), but also covers the bytes that the file had when it was opened. Their writer may not have synced them.
  Task<> sync_all();

  const FileMap& map() const { return map_; }
  std::uint64_t end_address() const { return size_; }
  // Takes the size from a later result of ChunkReader::find_end().
  Task<> adopt(ChunkReader::End end);
  // Asks the last of these many chunks where the file ends now. The size never falls.
  Task<> measure(std::uint32_t chunks);
  // The same for a reader of a file that has been rewritten, and so may be shorter.
  Task<> start_over(std::uint32_t chunks);

  bool has_lost_end() const { return has_lost_end_; }
  For purpose() const { return purpose_; }
  WriteClaim& claim() { return claim_; }
  // For a writer that will not close the file, which is hidden or already incomplete.
  Task<> write_unclaimed() {
    claims_ = false;
    return claim_.release();
  }
  // Waits for all writes so far and forces them to the disks of the chunks' members. Then the caller tells the master,
  // and says so by reported().
  using Forced = UnsyncedWrites::Synced;
  Task<Forced> force();
  void reported(const Forced& forced) { unsynced_.reported(forced); }
  UnsyncedWrites& unsynced() { return unsynced_; }
  // Leaves a hole at the end of an unfinished file; append() continues behind it.
  Task<> skip(std::uint64_t size);
  // The master has given the unfinished file its name, or dropped it.
  void finished(const Forced& forced) {
    reported(forced);
    closed_ = true;
  }

  // Other writers fill other parts of this unfinished file. A small write into a hole would reach the disks twice.
  void expect_holes() { piece_min_ = 2 * kBlockSize; }

  // For storing an unfinished file in an open pack.
  const HeldBytes& held() const { return held_; }
  void hold_nothing() { held_.stop(); }
  // Returns whether the held bytes were offered to a pack before.
  bool note_offered() { return std::exchange(offered_, true); }

  // For Follower.
  Context& context() const { return context_; }
  ChunkReader& reader() const { return reader_; }

 private:
  ChunkAt chunk(std::uint32_t index) const { return {info_.inode, index, info_.path}; }
  // Forces the chunks to disk and reports the file to the master. `from`: the first byte written at a position since
  // the last report.
  Task<> save(std::uint64_t from, bool closing);
  // Tells the master from time to time that an unfinished file is still being written, however slow its source is.
  Task<> keep();
  // Returns true if the bytes stay in memory. Otherwise the bytes that were held are in the file's chunk afterwards.
  Task<bool> hold(std::uint64_t offset, Bytes bytes);
  Task<> write_held();
  Task<> claim_from(std::uint64_t offset);
  Task<> write_to_chunks(std::uint64_t offset, Bytes bytes, SyncHint hint = SyncHint::none);
  Result<> check_open() const;
  Result<> check_writable(std::uint64_t offset, std::uint64_t size) const;

  // Whether this handle writes by offset to a file that others may append to.
  bool writes_in_place() const { return purpose_ == For::writing || purpose_ == For::writing_new; }
  // Writes to an appended file, one chunk after the other.
  Task<> write_to_log(std::uint64_t offset, Bytes bytes);
  Task<> reload_map();
  Task<ChunkReader::End> find_end(std::uint32_t chunks);
  // The address of an offset, and how many of `size` bytes follow it without a gap in the same chunk.
  FileMap::Run run_at(std::uint64_t offset, std::uint64_t size) const;
  Result<> check_kept(std::uint64_t address) const;
  std::unexpected<Error> no_longer_has(std::uint64_t offset) const;

  // read_written() with addresses, but not_kept if the file has let go of the chunk.
  Task<Written> read_kept(std::uint64_t address);
  // Reads one piece within a chunk, at most 1 MiB; waits for one of kReadsMax slots. Holes read as zeros. A piece is
  // short if the file was truncated.
  Task<Bytes> read_piece(std::uint64_t address, std::uint64_t size, Instant deadline);
  // The same for ReadAhead. It leaves out the part of the range that is a gap, and is never short otherwise.
  Task<Bytes> read_up_to_gap(std::uint64_t address, std::uint64_t size);
  // A range that is being read by several tasks.
  struct Range;
  Task<> read_pieces(Range* range);
  // The deadline of an operation that has waited for earlier ones: later, if one of them has succeeded recently.
  Instant moved_on(Instant deadline) const;
  // A fragment that has its place in the window.
  struct Admitted {
    Fragment fragment;
    std::uint64_t end = 0;  // in the file
    Bytes bytes;
    bool atomic = true;
    Instant deadline;
    Pace::Leg leg;
  };
  // Waits until the first fragment of these bytes may be sent. overloaded: the earlier writes have used up its time.
  Task<Admitted> admit(std::uint64_t offset, Bytes rest, Instant deadline);
  Task<> write_fragment(Admitted admitted, InFlight::Ticket ticket, SyncHint hint);

  static constexpr std::uint64_t kReadsMax = 4;  // pieces of one file being read at a time

  // Set once.
  Context& context_;
  ChunkReader& reader_;
  ChunkWriter& writer_;
  const FileInfo info_;
  const For purpose_;

  // State.
  bool closed_ = false;
  FileMap map_;
  bool is_log_ = info_.appends;
  bool met_unknown_gap_ = false;  // a write was refused, because the file has gaps that the map lacks
  std::uint64_t size_;            // as far as known
  std::uint64_t append_at_;
  std::uint64_t piece_min_ = 0;
  std::uint64_t writes_ = 0;                             // acknowledged
  Instant advanced_{};                                   // when a read or write last succeeded
  std::uint64_t written_from_ = bus::SetSize::kNowhere;  // since the last report
  std::uint64_t first_unsettled_ = UINT64_MAX;
  bool in_doubt_;
  bool has_lost_end_;
  bus::Stamp loss_stamp_;  // when the size was found; 0: unknown
  UnsyncedWrites unsynced_;
  std::optional<Error> append_error_;
  HeldBytes held_;
  bool offered_ = false;
  bool claims_ = writes_in_place();
  bool must_complete_ = false;  // the master may take the file for incomplete, although nothing was written
  std::uint32_t saves_ = 0;     // that are running
  WriteClaim claim_{context_, info_, [this] {
                      return written_from_ == bus::SetSize::kNowhere && saves_ == 0 && unsynced_.chunks() == 0;
                    }};
  Semaphore held_turn_{1};
  Pace reading_;
  Pace writing_;
  Semaphore write_turn_{1};  // keeps the fragments of concurrent writes in order
  Semaphore append_turn_{1};
  Semaphore log_turn_{1};
  Semaphore reads_{kReadsMax * kFragmentMax};
  InFlight in_flight_;
  ReadAhead ahead_;
  TaskGroup group_;  // appends in flight
};

// Returns whether a file of a Filesystem is in doubt because its last chunk is lost, and not because a server is down.
inline bool has_lost_end(const File& file) { return static_cast<const OpenFile&>(file).has_lost_end(); }

}  // namespace gfs::client
