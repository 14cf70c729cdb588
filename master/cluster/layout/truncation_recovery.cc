// Truncation: concludes a truncation that was interrupted after its note.
//
// Nothing is cut here, because a writer that knew the primary may have added to the chunk since.
#include <algorithm>

#include "base/log.h"
#include "base/probe.h"
#include "bus/messages/client/chunkserver.h"
#include "master/cluster/layout/truncation.h"

namespace gfs::master {

Task<> Truncation::conclude(InodeId file) {
  if (state_.cuts().find(file) == nullptr) co_return;
  const std::unique_ptr<Cutting> cutting = co_await take_turn(file);
  co_await conclude_marked(file);
}

void Truncation::conclude_interrupted() {
  for (const auto& [file, cut] : state_.cuts().all()) {
    if (cutting_.contains(file)) continue;
    group_.spawn(conclude(file), [](const Result<>& done) {
      if (!done) log::write_limited(log::Level::warn, "truncation_waits", {{"why", done.error().text()}});
    });
  }
}

Task<> Truncation::conclude_marked(InodeId file) {
  constexpr int kRoundsMax = 3;
  Version failed;
  for (int round = 1; state_.cuts().find(file) != nullptr; ++round) {
    const Result<> done = co_await try_to_conclude(file, *state_.cuts().find(file), &failed).outcome();
    if (done) co_return;
    if (round == kRoundsMax) {
      co_await fail(Code::unavailable, "file {}: an interrupted truncation cannot be concluded: {}", file,
                    done.error().text());
    }
    co_await endpoint_.executor().sleep(kAgain);
  }
}

Task<> Truncation::try_to_conclude(InodeId file, UnfinishedCuts::Cut cut, Version* failed) {
  const auto index = static_cast<std::uint32_t>(cut.size / state_.chunk_size());
  const std::uint64_t begin = index * state_.chunk_size();
  if (!state_.check_changeable_file(file) || state_.chunks().at(file, index) != cut.chunk ||
      state_.chunks().find(cut.chunk)->shared()) {
    (void)co_await journal_.commit(NoteCutOp{file});
    co_return;
  }
  co_await activator_.make_writable(cut.chunk, *failed);
  std::optional<Chunk> chunk = state_.chunks().find(cut.chunk);
  const Server* primary = chunk ? servers_.find(chunk->configuration.primary) : nullptr;
  if (primary == nullptr) co_return co_await fail(Code::unavailable, "chunk {} has no primary", cut.chunk);
  const Version version = chunk->configuration.version;
  *failed = version;
  const std::optional<std::uint64_t> length = co_await length_after(file, cut, bus::Peer::on(primary->route), version);
  *failed = {};
  if (!length) {
    PROBE("an interrupted truncation was given up");
    (void)co_await journal_.commit(NoteCutOp{file});
    co_return;
  }

  // The file did have these bytes, so the truncation must not count as an extension.
  if (cut.size > (co_await state_.names().file(file))->size) (void)co_await journal_.commit(SetSizeOp{file, cut.size});
  TruncateOp op;
  op.inode = file;
  op.ended = co_await end_lost_chunks({}, file, cut.size);
  // A seal that came after the cut has fixed the length of the chunk.
  chunk = state_.chunks().find(cut.chunk);
  op.size = chunk && chunk->sealed ? std::max(cut.size, begin + *length) : cut.size;
  if (op.size % state_.chunk_size() != 0) op.cut = cut.chunk;
  op.version = version;
  // A retry of the request gets this result, unless the request has one already.
  const RequestId request = state_.repeated({cut.request, cut.digest, 0}) ? RequestId{} : cut.request;
  (void)co_await journal_.commit(std::move(op), request, cut.digest);
  PROBE("an interrupted truncation was completed");
  log::info("truncation_completed", {{"file", file}, {"size", cut.size}});
  if (begin + *length > cut.size) (void)co_await journal_.commit(SetSizeOp{file, begin + *length});
}

Task<std::optional<std::uint64_t>> Truncation::length_after(InodeId file, UnfinishedCuts::Cut cut, bus::Peer primary,
                                                            Version version) {
  // This removes nothing, but its number makes the primary refuse a cut that is still on its way.
  (void)co_await endpoint_.call(primary, bus::TruncateChunk{cut.chunk, version, state_.chunk_size(), next_number(0)});
  const std::uint64_t length = (co_await endpoint_.call(primary, bus::SyncChunk{cut.chunk, version})).length;
  const bool shrinks = cut.size < (co_await state_.names().file(file))->size;
  if (shrinks && length <= cut.size % state_.chunk_size()) co_return length;
  const bus::ReadOrigins::Reply recorded = co_await endpoint_.call(primary, bus::ReadOrigins{{cut.chunk}});
  if (recorded.truncated.empty() || recorded.truncated.front().ctime_ns < cut.ctime_ns) co_return std::nullopt;
  co_return length;
}

}  // namespace gfs::master
