// FileAppender: appends to one file: locate the last chunk -> push the bytes -> let its primary append them. It has the
// only retry loop of appends. OpenAppender: the Appender an application holds.
//
//   append ──► AppendQueue ──► flights (at most in_flight) ──► AppendChunk ──► primary of the last chunk
//                 │                  │ sealed ──► LocateForAppend ──► the next chunk
//                 └ a batch that is not full waits a short time while an earlier one is in flight
//
// * A batch keeps its id, sizes, digest and the time of its first try over all tries. After it was sent to a chunk, it
//   goes to no other chunk until the first one has said that it does not have the batch (sealed), because only that
//   chunk knows; or until the chunk is no part of the file any more. If the chunk was truncated away, its content is
//   gone, and the batch goes to the file's new last chunk. If the chunk was shared with a snapshot and replaced by a
//   copy, the copy and the chunks after it know what the first one knew.
// * Order: each try names the nearest earlier batch that has no outcome yet (`previous`); the primary does not execute
//   the batch before that one. A batch that failed for good, or was given up, delays no other.
// * The location of the last chunk is cached for Settings::layout_age, or until it proves wrong.
// * A chunk remembers the last 64 batches of a writer. So no batch starts while one that is 64 older has no outcome
//   yet: a repeat of the older one would no longer be recognised.
// * Appenders of one file that were opened with the same options, and without a kept id, share one FileAppender: their
//   records travel together, as one writer, in the order in which they were given.
// * Bounds: in_flight batches, together Settings::window bytes (or one larger batch); and the queue's.
//
// Both are destroyed before the Filesystem they came from. One thread.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/runtime/task_group.h"
#include "base/runtime/wait_list.h"
#include "bus/messages/client/chunkserver.h"
#include "client_cli/client/append/append_queue.h"
#include "client_cli/client/cluster/context.h"
#include "client_cli/client/io/pace.h"
#include "client_cli/client/io/unsynced_writes.h"
#include "client_cli/client/io/write_claim.h"

namespace gfs::client {

inline constexpr std::uint64_t kAppendMax = 16ull << 20;        // one record
inline constexpr std::uint64_t kRememberedBatches = 64;         // of one writer, by each chunk
inline constexpr std::uint64_t kAppendInlineMax = 64ull << 10;  // a batch up to this size travels in the request

// Implements Appender for all OpenAppenders that share it.
class FileAppender final : public std::enable_shared_from_this<FileAppender> {
 public:
  // Without `unsynced`, it keeps track of its records by itself.
  FileAppender(Context& context, ChunkWriter& writer, FileInfo info, const AppendOptions& options,
               std::shared_ptr<UnsyncedWrites> unsynced = nullptr);
  ~FileAppender();

  Task<Appended> append(Bytes record);
  Task<Appended> append_as(std::uint64_t sequence, Bytes record);
  // Appends the record only if it gets this address in the file; else conflict. Every record of this appender must be
  // appended in this way.
  Result<Future<Appended>> append_at(std::uint64_t address, Bytes record);
  Task<std::int64_t> now_ms();
  // Changes AppendOptions::repeats_to and asked_ms for the records that have not been sent yet.
  void expect_repeats(std::uint64_t to, std::int64_t asked_ms) {
    repeats_to_ = to;
    asked_ms_ = asked_ms;
  }
  // Says that this process has made up the id, and repeats a record only while its append is still running. Such a
  // record counts as appended even if it has been overwritten or truncated since.
  void rule_out_replays() { may_replay_ = false; }
  // Says that a sync will follow the record with this sequence, so that its request can carry the sync.
  void expect_sync_after(std::uint64_t sequence) { sync_after_ = sequence; }
  // Gives the kRecordHeader bytes with which a file without a kind begins, so that the next request need not read them.
  void note_first_bytes(std::string_view bytes);
  Task<> sync();
  UnsyncedWrites& unsynced() const { return *unsynced_; }
  AppendKind kind() const { return kind_; }

 private:
  // The chunk that appends go to, by the master's answer.
  struct Target {
    bus::ChunkLayout layout;
    std::int64_t now_ms = 0;  // the master's time then
    Instant since;
  };
  struct Flight;  // a batch under way
  struct Landed {
    bus::AppendChunk::Reply reply;
    ChunkHandle handle;  // of the chunk asked
    std::uint32_t index = 0;
    std::uint64_t gaps = 0;  // before the chunk that has the batch
    bool expired = false;    // as in Appended
  };

  Result<> check(const Bytes& record) const;
  Result<Future<Appended>> enqueue(std::uint64_t sequence, Bytes record, bool alone);
  // Starts the batches that may start, after the tasks that run now had the chance to add records.
  void pump_soon();
  void pump();
  void wait_a_little(Instant until);

  Task<> fly(std::shared_ptr<Flight> flight);
  Task<Landed> tries(std::shared_ptr<Flight> flight);
  // Corrects the gaps of a repeat that is in an earlier chunk than the one that has replied.
  Task<Landed> in_earlier_chunk(std::shared_ptr<Flight> flight, Landed landed);
  // Fails with record_expired if the batch is no longer where an earlier run has appended it.
  Task<> check_still_stored(std::shared_ptr<Flight> flight, bus::AppendChunk::Reply reply);
  // One try at the primary. Ends early if the chunk gets a newer version meanwhile.
  Task<bus::AppendChunk::Reply> ask(std::shared_ptr<Flight> flight, bus::Member primary, bus::AppendChunk question);
  Task<> replaced(std::shared_ptr<Flight> flight, bus::Member primary);
  // Finds the layout for the next try: of the chunk that was asked before, until that one has said that it does not
  // have the batch; else of the file's last chunk.
  Task<> locate(std::shared_ptr<Flight> flight);
  Task<> locate_again(std::shared_ptr<Flight> flight);
  Task<> locate_next(std::shared_ptr<Flight> flight);
  Task<std::shared_ptr<const Target>> locate_last(ChunkVersion failed, ServerId unreachable, Instant deadline);
  Task<bus::LocateForAppend::FirstBytes> examine(std::uint32_t index, Instant deadline);
  Task<> push_parts(std::shared_ptr<Flight> flight);
  Task<> recover(std::shared_ptr<Flight> flight, Error error, ServerId server);
  void land(Flight& flight, Result<Landed> result);
  const Flight* before(const Flight& flight) const;  // the nearest earlier flight without an outcome
  // Waits until every record that was given to append() before this call has its outcome.
  Task<> settled(std::uint64_t last);

  // How long a batch that is not full waits while an earlier one is in flight: twice the usual time of an answer.
  Duration linger() const { return std::clamp<Duration>(2 * usual_, 2ms, 50ms); }

  // Set once.
  Context& context_;
  ChunkWriter& writer_;
  const FileInfo info_;
  const ClientId client_;
  const bool kept_;  // the id is the caller's
  const AppendKind kind_;
  const std::size_t in_flight_max_;
  const std::shared_ptr<UnsyncedWrites> unsynced_;

  // State.
  bool may_replay_ = kept_;
  std::uint64_t repeats_to_;
  std::int64_t asked_ms_;
  std::uint64_t next_sequence_;
  std::uint64_t sync_after_ = 0;
  bus::LocateForAppend::FirstBytes first_bytes_ = bus::LocateForAppend::FirstBytes::unexamined;
  AppendQueue queue_;
  Pace pace_{Pace::For::writes, context_.settings.window, context_.windows};
  std::deque<std::uint64_t> offsets_;             // append_at(): of the records in the queue
  std::uint64_t given_ = 0;                       // records put into the queue so far
  std::uint64_t taken_ = 0;                       // records taken out of it
  std::uint64_t batches_ = 0;                     // made so far
  std::vector<std::shared_ptr<Flight>> flights_;  // in the order in which they started
  Instant last_start_;
  Instant landed_at_{};   // the latest batch that was appended
  Duration usual_ = 1ms;  // smoothed time from sending a batch to its answer, without failed tries
  bool pump_posted_ = false;
  TimerId linger_timer_ = 0;
  std::shared_ptr<const Target> target_;  // null: not known
  std::uint64_t losses_ = 0;              // of `unsynced_`, when the target was last used
  WaitList<> landed_;                     // a batch has an outcome
  TaskGroup group_;                       // flights
};

class OpenAppender final : public Appender {
 public:
  // Returns the FileAppender for a kind. Appenders of different kinds never share one.
  using Find = std::function<std::shared_ptr<FileAppender>(const FileInfo&, AppendKind)>;
  OpenAppender(Find find, AppendKind kind, FileInfo info, std::shared_ptr<WriteClaim> claim)
      : find_(std::move(find)), file_(find_(info, kind)), info_(std::move(info)), claim_(std::move(claim)) {}

  const FileInfo& info() const override { return info_; }
  void set_kind(AppendKind kind) override {
    if (kind != file_->kind()) file_ = find_(info_, kind);
  }
  Task<Appended> append(Bytes record) override;
  Task<Appended> append_as(std::uint64_t sequence, Bytes record) override;
  Task<std::int64_t> now_ms() override { return file_->now_ms(); }
  void expect_repeats(std::uint64_t to, std::int64_t asked_ms) { file_->expect_repeats(to, asked_ms); }
  Task<> sync() override;
  Task<> close() override;

 private:
  Result<> usable() const;

  const Find find_;
  std::shared_ptr<FileAppender> file_;
  const FileInfo info_;
  const std::uint64_t losses_ = file_->unsynced().losses();
  std::shared_ptr<WriteClaim> claim_;  // of a watched file
  bool closed_ = false;
};

}  // namespace gfs::client
