#include "client_cli/client/io/unsynced_writes.h"

#include "base/mutant.h"
#include "base/runtime/task_group.h"

namespace gfs::client {
namespace {

constexpr std::size_t kHandlesMax = 4096;  // a restore loses the latest chunks first
constexpr std::string_view kLostByRestore = "the master was restored to an earlier state";
constexpr std::string_view kLostByServers = "the chunkservers lost data before it was synced";

}  // namespace

void UnsyncedWrites::note_write(std::uint32_t index, Acknowledged by, std::uint64_t offset,
                                WrittenRanges::Range range) {
  Chunk& chunk = chunks_[index];
  chunk.writes.note(++writes_, by.handle);
  chunk.ranges.note(by, offset, range);
  const auto position = [](const Acknowledged& one) { return std::tuple(one.handle, one.version, one.serial); };
  if (position(by) > position(chunk.last)) chunk.last = by;
  if (by.serial.value == 0) chunk.is_ordered = false;
  if (chunk.loss_stamp == 0 || (by.loss_stamp != 0 && by.loss_stamp < chunk.loss_stamp))
    chunk.loss_stamp = by.loss_stamp;
  note_handle(index, by.handle, bus::epoch_of(by.loss_stamp));
}

void UnsyncedWrites::note_handle(std::uint32_t index, ChunkHandle given, std::uint64_t epoch) {
  if (epoch == 0) return;
  epoch_ = epoch_ == 0 ? epoch : std::min(epoch_, epoch);
  latest_epoch_ = std::max(latest_epoch_, epoch);
  // A chunk of a later epoch may have taken the place of a lost one.
  ChunkHandle& handle = handles_[index];
  if (handle.value == 0 || epoch == epoch_) handle = std::max(handle, given);
  if (handles_.size() > kHandlesMax) handles_.erase(handles_.begin());
}

void UnsyncedWrites::note_chunk(std::uint32_t index, ChunkHandle handle) {
  Chunk& chunk = chunks_[index];
  chunk.writes.note(++writes_, handle);
  chunk.is_ordered = false;
}

void UnsyncedWrites::note_append(std::uint32_t index, Acknowledged by, std::uint64_t offset, WrittenRanges::Range range,
                                 bool repeat) {
  if (const auto known = chunks_.find(index); known == chunks_.end()) {
    // Earlier chunks were synced when they were sealed.
    for (auto& [earlier, chunk] : chunks_) {
      if (earlier < index && chunk.loss_stamp >= by.loss_stamp) chunk.ranges = {};
    }
  } else if (repeat && known->second.ranges.contains(offset)) {
    return note_chunk(index);
  }
  note_write(index, by, offset, range);
}

Task<UnsyncedWrites::Synced> UnsyncedWrites::sync(Instant deadline) {
  const std::uint64_t losses = losses_;
  Synced synced{.deadline = deadline};
  std::vector<Task<std::uint64_t>> syncs;
  for (auto& [index, chunk] : chunks_) {
    synced.chunks[index] = chunk.writes;
    syncs.push_back(sync_chunk(index, chunk, deadline));
    chunk.last.synced_length.reset();  // a later attempt needs the length of its own time
  }
  const std::vector<Result<std::uint64_t>> lengths = co_await all_of(std::move(syncs));
  if (!lengths.empty()) synced.deadline = context_.after_progress(deadline);
  co_await check(losses);
  std::vector<Error> errors;
  auto next = lengths.begin();
  for (const auto& [index, writes] : synced.chunks) {
    const Result<std::uint64_t>& length = *next++;
    if (!length) errors.push_back(length.error());
    if (length.value_or(0) > 0) synced.size = index * context_.master.chunk_size() + *length;
  }
  if (!errors.empty()) co_await fail_with(joined(std::move(errors)));
  co_await check_epoch(latest_epoch_);
  co_return synced;
}

Task<std::uint64_t> UnsyncedWrites::sync_chunk(std::uint32_t index, Chunk chunk, Instant deadline) {
  const std::uint64_t losses = losses_;
  const ChunkAt at{inode_, index, path_};
  std::optional<std::uint64_t> length = chunk.is_ordered ? chunk.last.synced_length : std::nullopt;
  Acknowledged by = length ? chunk.last : Acknowledged();
  if (!length) length = co_await writer_.sync(at, chunk.writes.handle, deadline, &by);
  latest_epoch_ = std::max(latest_epoch_, bus::epoch_of(by.loss_stamp));
  const bool at_risk = chunk.loss_stamp != 0 && by.loss_stamp > chunk.loss_stamp && !MUTANT("sync_ignores_loss");
  if (length ? chunk.ranges.all_in(by) || !(at_risk || only_writer_) : !at_risk) co_return length.value_or(0);
  writer_.reader().forget(at);
  bool intact = length && (chunk.ranges.complete() || !at_risk);
  for (const auto& [offset, range] : chunk.ranges.ranges()) {
    if (!intact || !range.known) continue;
    intact = offset + range.size <= length.value_or(0) &&
             co_await writer_.reader().checksum(at, offset, range.size) == range.crc;
  }
  co_await check(losses);  // a concurrent sync has counted this loss
  if (!intact)
    co_await lose(bus::epoch_of(by.loss_stamp) > bus::epoch_of(chunk.loss_stamp) ? kLostByRestore : kLostByServers);
  co_return length.value_or(0);
}

void UnsyncedWrites::reported(const Synced& synced) {
  for (const auto& [index, writes] : synced.chunks) {
    const auto found = chunks_.find(index);
    if (found != chunks_.end() && found->second.writes.latest == writes.latest) chunks_.erase(found);
  }
}

Task<> UnsyncedWrites::report(bus::SetSize ask, Instant deadline) {
  const std::uint64_t losses = losses_;
  while (true) {
    ask.epoch = epoch_;
    Result<bus::Done> saved =
        co_await context_.master.change_aside(ask, "saving the size of " + path_, deadline).outcome();
    if (saved) co_return;
    if (is_epoch_refusal(saved.error())) co_await check_epoch(co_await ask_epoch(context_));
    co_await check(losses);
    if (epoch_ == ask.epoch) co_await fail(std::move(saved));
  }
}

Task<> UnsyncedWrites::sync_and_report(Instant deadline) {
  const Synced synced = co_await sync(deadline);
  if (synced.size > 0) co_await report({inode_, synced.size, true, bus::SetSize::kNowhere}, synced.deadline);
  reported(synced);
}

Task<> UnsyncedWrites::check_epoch(std::uint64_t epoch) {
  if (epoch_ == 0 || epoch <= epoch_) co_return;
  const std::uint64_t losses = losses_;
  context_.layouts.drop_file(inode_);
  for (const auto& [index, handle] : std::map(handles_)) {
    bus::Stamp stamp = 0;
    const ChunkAt at{inode_, index, path_};
    const Result<std::optional<bus::ChunkLayout>> found =
        co_await writer_.look(at, context_.deadline(), &stamp).outcome();
    co_await check(losses);
    if (!found) co_await fail_with(found.error());
    const ChunkHandle there = found->value_or(bus::ChunkLayout()).handle;
    // Handles begin with their epoch. A later one from before the restore is a copy that a snapshot has caused.
    const bool kept = there == handle || (there > handle && bus::epoch_of(there.value) <= epoch_);
    if (!kept && stamp != 0) co_await lose(kLostByRestore);
  }
  epoch_ = epoch;
}

Task<> UnsyncedWrites::fail_with(Error error) {
  const std::uint64_t epoch = epoch_;
  if (error.code == Code::not_found && epoch != 0 && co_await ask_epoch(context_) > epoch) (void)lose(kLostByRestore);
  co_await fail(std::move(error));
}

Result<> UnsyncedWrites::check(std::uint64_t losses) const {
  if (losses == losses_) return {};
  return fail(Error(loss_));
}

std::unexpected<Error> UnsyncedWrites::lose(std::string_view cause) {
  loss_ = {Code::io_error, fmt::format("acknowledged writes to {} may be missing: {}", path_, cause), {}};
  ++losses_;
  clear();
  context_.layouts.drop_file(inode_);
  if (on_loss_) on_loss_();
  return fail(Error(loss_));
}

void UnsyncedWrites::clear() {
  chunks_.clear();
  handles_.clear();
  epoch_ = 0;
}

// The code is that of an earlier attempt if that one may have happened.
bool is_epoch_refusal(const Error& error) {
  return std::ranges::any_of(error.why, [](const Reason& one) { return one.code == Code::stale_version; });
}

Task<std::uint64_t> ask_epoch(Context& context) {
  bus::Hello ask{context.endpoint.program()};
  const bus::Hello::Reply reply = co_await context.master.ask(std::move(ask), "checking for a restore",
                                                              context.deadline(), MasterClient::AnswerFrom::master);
  co_return reply.epoch;
}

Error joined(std::vector<Error> errors) {
  Error error = std::move(errors.front());
  for (std::size_t i = 1; i < errors.size(); ++i) {
    for (Reason& reason : errors[i].why) {
      if (error.why.size() < 64 && std::ranges::find(error.why, reason) == error.why.end()) {
        error.why.push_back(std::move(reason));
      }
    }
    if (error.outcome() == Outcome::did_not_happen && errors[i].outcome() == Outcome::may_have_happened) {
      error.code = errors[i].code;
    }
  }
  return error;
}

}  // namespace gfs::client
