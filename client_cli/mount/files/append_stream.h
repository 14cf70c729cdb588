// AppendStream: the O_APPEND writes of one file, on their way to its end.
//
// Whole writes are joined into records. One record is in flight, and is repeated under the same sequence until its
// outcome is known. So each write lands in one piece, once, and in order. After a failure the waiting ones are dropped.
//
// Owned by File; one thread.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>

#include "base/runtime/scoped_timer.h"
#include "client_cli/client/append/appender.h"
#include "client_cli/mount/files/file_view.h"
#include "client_cli/mount/requests.h"

namespace gfs::mount {

class AppendStream {
 public:
  // `ended` is called with the result of each record.
  AppendStream(Services& services, FileView& view, std::function<void(Result<>)> ended)
      : services_(services), view_(view), ended_(std::move(ended)) {}

  // invalid_argument: the file holds records. A write must fail for that reason, because shells ignore errors of close().
  Task<> check_kind();
  // `split_by`: these bytes may be only the first part of a write of that thread, so they wait a moment for the rest.
  void add(std::string bytes, std::optional<ThreadId> split_by = {});
  // The thread is making another call, so its write has ended. Without a thread, all writes have ended.
  void end_write(std::optional<ThreadId> thread = {});
  // Waits until the writes that were added before have landed or failed.
  Task<> drain();
  // The same, and forces them to disk. `report` must then tell the master the address of the file's end. It
  // gets 0 if they were all truncated away.
  using Report = std::function<Task<>(std::uint64_t size)>;
  Task<> sync(Report report);
  // Cancels and forgets everything.
  void abandon();
  // io_error: the master of this log epoch lacks a chunk that was written to.
  Task<> check_epoch(std::uint64_t epoch);
  void note_truncated(std::uint32_t chunks);

  bool idle() const { return done_ == added_; }
  bool unsynced() const { return synced_ != added_; }
  std::uint64_t bytes() const { return added_ - done_; }
  // The size that the file is expected to have with all writes; 0 once the master knows it.
  std::uint64_t end() const { return end_; }

 private:
  // Starts the next record if it is due.
  void pump();
  client::FileAppender& appender();
  // Locates the end of the file, and returns the master's time.
  Task<std::int64_t> locate();
  Task<> send(Bytes record);
  Task<> force(Report report);
  // Updates the map of gaps, unless the file has only grown by these records, within its last chunk.
  Task<> update_view();

  // Set once.
  Services& services_;
  FileView& view_;
  const std::function<void(Result<>)> ended_;

  // State.
  std::shared_ptr<client::FileAppender> appender_;  // from the first record on
  std::deque<std::string> records_;
  std::uint64_t added_ = 0, due_ = 0, done_ = 0, synced_ = 0;  // in bytes since the beginning
  std::uint64_t end_ = 0;
  std::uint64_t sync_at_ = 0;                  // the bytes that the latest sync waits for
  std::uint64_t mapped_chunks_ = 0;            // of the file, when the last record landed
  std::optional<ContentVersion> own_version_;  // which the last sync has led to
  bool sending_ = false, lingering_ = false;
  bool is_raw_ = false;               // the master has accepted this kind of appends
  std::optional<ThreadId> split_by_;  // of the last record
  std::optional<ScopedTimer> linger_, split_wait_;
  WaitList<> progress_;
  TaskGroup group_;
};

}  // namespace gfs::mount
