// File: the content and attributes of an open file, with the changes that this mount has not committed yet.
//
//   write ──► DirtyRanges ──┬──► PackedWrites, if the file is small ──► `store` step
//                           └──► ChunkWrites ──► sync ──► `set` step
//   append ──► AppendStream ──► sync ──► `set` step
//
// Writes are accepted immediately, and are sent within a second. A file that grows is also committed once a second, so
// that others see its size. commit() makes writes durable: a step is sent only after its data is synced. Sending,
// committing and truncating take turns, and continue if their caller goes away. A failure drops the unsent data, and is
// counted, so that every handle that is open then can report it.
//
// Owned by OpenFiles; one thread.
#pragma once

#include <optional>

#include "client_cli/client/io/range_reader.h"
#include "client_cli/client/io/write_claim.h"
#include "client_cli/mount/files/append_stream.h"
#include "client_cli/mount/files/chunk_writes.h"
#include "client_cli/mount/files/indexed_writes.h"
#include "client_cli/mount/files/packed_writes.h"
#include "client_cli/mount/files/wal_index.h"
#include "client_cli/mount/status.h"

namespace gfs::mount {

class File {
 public:
  File(Services& services, Node& node);

  FileView& view() { return view_; }
  client::WriteClaim& claim() { return claim_; }
  WalIndex& wal_index() { return wal_index_; }
  IndexedWrites& indexed_writes() { return indexed_writes_; }
  std::uint64_t size() const;
  // Lets size() include the unsynced writes of other clients.
  Task<> measure();
  // Adds the changes that the master does not have yet.
  void show_in(InodeRecord& record) const;

  Task<Bytes> read(std::uint64_t offset, std::uint64_t size, client::RangeReader& reader);
  Task<> write(std::uint64_t offset, std::string bytes);
  // `split_by` and end_write() are those of AppendStream.
  Task<> append(std::string bytes, std::optional<ThreadId> split_by = {});
  void end_write(std::optional<ThreadId> thread = {}) { appends_.end_write(thread); }
  // Whether a quota or full disks are likely to reject the unsent data.
  bool may_lack_room() const;
  // The change is sent with the next commit. Its size is ignored.
  void change(const StatusChange& change);
  Task<> resize(std::uint64_t size);
  // Makes the file at least this long.
  Task<> extend(std::uint64_t size);
  // Makes a hole of the part of a range that the file has, and commits that.
  // Returns false if the file is packed: the caller then writes zeros.
  Task<bool> punch(std::uint64_t offset, std::uint64_t size);
  // As bus::ShareChunks. Returns false if the caller must copy the bytes.
  Task<bool> share(InodeId source, std::uint64_t offset, std::uint64_t size);

  enum class Commit : std::uint8_t {
    all,
    data,      // the mtime may follow a moment later
    flushing,  // as `all`, for close(2): the file is probably complete
    closing,   // also causes a file.complete event, if the file has changed since the last one
  };
  Task<> commit(Commit what);
  // commit() for fsync(2) and close(2). It also fails if a restore has lost writes that were committed earlier.
  Task<> confirm(Commit what);
  // Whether commit() has nothing to do.
  bool clean() const;
  // Sends what is unsent after this time at the latest, without syncing it.
  void flush_within(Duration delay);
  // The file has been created or changed since its last file.complete event. Appends do not count, and a file that
  // has got nothing else since its creation is a log, which is never complete.
  bool incomplete() const { return incomplete_ || only_created_; }
  void note_created() { only_created_ = is_last_writer_ = true; }
  // Appends of a later writer no longer take that event away.
  void note_closed() { incomplete_ = incomplete(); }
  // Its writer has been told of an error, so the file gets no such event unless it is written again.
  void abandon_completion() { incomplete_ = only_created_ = false; }
  // Causes that event within this time. It does not wait for unsent data.
  Task<> announce_complete(Duration delay);

  // Drops everything that is unsent, permanently: the locks that protected it are lost.
  void abandon();
  bool abandoned() const { return abandoned_; }
  // The latest failure, if there has been one since failures() had this value.
  std::uint64_t failures() const { return failures_; }
  Result<> check_failures(std::uint64_t since) const;
  // The same, but only for a write that was refused, as all waiting steps are when the mount is fenced.
  Result<> check_refusals(std::uint64_t since) const { return last_refusal_ > since ? fail(failure_) : Result<>(); }
  // An error counts as a failure, and drops everything that is unsent.
  void note_result(const Result<>& result);
  void drop_kernel_pages();

 private:
  // Waits until the file may be read or written: while the mount has locks, that needs the lease. A lock may
  // protect other files than its own.
  Task<> wait_for_lease();
  Task<> wait_for_room();
  Task<Bytes> read_with_unsent(std::uint64_t offset, std::uint64_t size, client::RangeReader& reader);
  // Runs `work` in its turn, even if the caller goes away.
  template <class T>
  Task<T> in_turn(Task<T> work);
  template <class T>
  Task<T> take_turn(Task<T> work);

  // These need the turn.
  Task<> flush(bool partial_blocks);
  Task<> save(Commit what);
  Task<> try_save(Commit what);
  Task<> save_appends();
  Task<> check_epoch();
  Task<> check_after_restore();
  using Send = ChunkWrites::Send;
  Task<> send_dirty(Send what);
  void note_unreported(ChunkWrites::Synced synced);
  // Returns false if the file needs chunks of its own. `resize` truncates or extends it.
  Task<bool> store_in_pack(bool closing, std::optional<PackedWrites::Resize> resize = {});
  Task<> report(bool closing);
  Task<> truncate(std::uint64_t size);
  Task<> grow(std::uint64_t size);
  Task<bool> punch_chunks(std::uint64_t offset, std::uint64_t size);
  Task<bool> take_chunks(InodeId source, std::uint64_t offset, std::uint64_t size);
  Task<> save_data();
  // Asks the master for a change that must not happen once this mount has lost its locks.
  template <class Ask>
  Task<typename Ask::Reply> change_at_master(Ask ask, std::string what);

  bool has_grown() const;
  Task<Session::Applied> submit(MountStep step, Duration delay = {}, std::uint64_t epoch = 0);
  Task<> send_claim(bus::ClaimFile ask);
  // The master has applied a step that was made when `pending_` had this time.
  void note_reported(std::int64_t time_ns, bool closing);
  void note_written();
  void account();

  // Set once.
  Services& services_;
  Node& node_;

  // State.
  FileView view_;
  DirtyRanges dirty_;
  WalIndex wal_index_;
  IndexedWrites indexed_writes_;
  std::optional<ChunkWrites::Synced> unreported_;  // synced, but the master does not know
  AttributeChange pending_;
  bool changed_by_user_ = false;  // pending_ has more than the mtime of a write
  bool incomplete_ = false, only_created_ = false;
  bool is_last_writer_ = false;  // the master knows that the latest change here came from this mount
  bool abandoned_ = false;
  std::uint64_t written_epoch_ = 0;  // in which the file had this mount's writes; 0: there are none
  std::uint64_t failures_ = 0;
  std::uint64_t last_refusal_ = 0;  // a value of failures_
  Error failure_;
  WriteBudget::Share share_;
  PackedWrites packed_{services_, node_, view_, dirty_, pending_};
  ChunkWrites chunks_;
  AppendStream appends_;
  client::WriteClaim claim_;
  Semaphore turn_{1};
  bool streaming_ = false, flushing_ = false;  // such a task waits for its turn
  Instant flush_due_ = Instant::max();
  Instant growth_due_{};  // the earliest time for the next commit that only shows others the new size
  std::optional<ScopedTimer> flush_timer_;
  TaskGroup group_;
};

}  // namespace gfs::mount
