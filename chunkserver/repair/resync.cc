#include "chunkserver/repair/resync.h"

#include <algorithm>
#include <limits>

#include "base/encoding/crc32c.h"
#include "base/encoding/hash64.h"
#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "chunkserver/format/block_checksums.h"
#include "chunkserver/monitoring/counters.h"

namespace gfs::chunkserver {

namespace {

constexpr Duration kInspectTime = 5s;
constexpr Duration kFetchTime = 5s;
constexpr int kTries = 2;
constexpr Duration kGatheredKept = 10min;
constexpr Duration kGatheredKeptWhenLow = 15s;  // on a disk that is low on space; writers wait for twice as long
constexpr std::uint32_t kRunMax = kFragmentMax / kBlockSize;
constexpr std::uint32_t kRunMaxPaced = 4;  // smaller, so that client requests run in between
constexpr Duration kMadeUpFor = 250ms;     // lost time that is made up for after a slow answer or a late timer

constexpr Duration kLookEvery = 5s;  // how long a result of endangered() is used
constexpr Version kLastVersion{std::numeric_limits<std::uint64_t>::max()};

bool may_pass(Code code) { return code == Code::deadline || code == Code::lost_link || code == Code::overloaded; }

Bytes zero_bytes(std::uint64_t size) {
  static const Bytes kZeros = Bytes::of(std::string(kFragmentMax, '\0'));
  return kZeros.slice(0, size);
}

// The source lists its holes before its checksums, so a write may have filled one in between.
bool is_hole(const bus::InspectChunk::Reply& source, std::uint32_t block) {
  if (!std::ranges::binary_search(source.holes, block)) return false;
  const Bytes zeros = zero_bytes(bytes_in_block(source.length, block));
  return source.checksums[block] == crc32c_zeros(zeros.size()) &&
         (source.hashes.empty() || source.hashes[block] == hash64(zeros.data(), zeros.size()));
}

// A disk that hangs must not hold up the copies to the server's other disks.
Task<> release_if_stalled(Executor* executor, const DiskSet* disks, ChunkHandle handle, Semaphore::Held* held) {
  while (!disks->stalled(handle)) co_await executor->sleep(1s);
  held->release();
}

}  // namespace

Task<bus::MakeEqual::Reply> Resync::make_equal(bus::MakeEqual ask, bus::Caller) {
  if (ask.handle.value == 0 || ask.source.control.find("://") == std::string::npos) {
    co_await fail(Code::invalid_argument, "a copy of chunk {} from \"{}\"", ask.handle, ask.source.control);
  }
  co_return co_await run(std::move(ask));
}

Task<bus::CloneChunk::Reply> Resync::clone(bus::CloneChunk ask, bus::Caller) {
  if (ask.handle.value == 0 || ask.source.control.find("://") == std::string::npos) {
    co_await fail(Code::invalid_argument, "a copy of chunk {} from \"{}\"", ask.handle, ask.source.control);
  }
  bus::MakeEqual ahead{ask.handle, Version{}, std::move(ask.source)};
  const bus::MakeEqual::Reply done = co_await run(std::move(ahead), ask.rate);
  co_return bus::CloneChunk::Reply{done.copied};
}

Task<bus::MakeEqual::Reply> Resync::run(bus::MakeEqual order, std::uint64_t rate) {
  const Key key{order.handle, order.version};
  Task<bus::MakeEqual::Reply> done = copies_.join(key, copy(std::move(order), rate)).landing;
  co_return co_await std::move(done);
}

Task<bus::MakeEqual::Reply> Resync::copy(bus::MakeEqual order, std::uint64_t rate) {
  const ChunkHandle handle = order.handle;
  const Version version = order.version;
  const bus::Member source = std::move(order.source);
  const Instant begun = endpoint_.executor().now();
  const bool ahead = version.value == 0;
  // A copy in advance is compared again when a version begins, so its source need not read the whole chunk now.
  bus::InspectChunk::Reply there = co_await inspect(handle, source, !ahead);
  if (there.version.value == 0) co_await fail(Code::not_found, "chunk {}: {} does not hold it", handle, source.control);
  if (version.value != 0 && there.fence != version) {
    co_await fail(Code::stale_version, "chunk {} version {}: {} has promised version {}", handle, version,
                  source.control, there.fence);
  }
  if (!there.bad.empty() && !order.as_it_is) {
    // The fault is the source's, not this replica's. The source has reported it, and the sender of the order will name
    // another source.
    co_await fail(Code::unavailable, "chunk {} block {}: it does not verify at {}", handle, there.bad.front(),
                  source.control);
  }
  if (there.checksums.size() != blocks_of(there.length) || there.length > kChunkSize) {
    co_await fail(Code::malformed, "chunk {}: {} reports {} bytes in {} blocks", handle, source.control, there.length,
                  there.checksums.size());
  }
  // A chunk that is being written to has no hashes: its blocks are compared again later.
  if (!ahead) there.hashes.resize(there.checksums.size());
  forget_old_copies();
  Gathering gathering(*this, handle);
  const std::vector<BlockAtHand> here = co_await begin_copy(handle, &there);
  std::vector<std::uint32_t> lost = Resync::lost(there, here);
  bus::MakeEqual::Reply reply;
  Fetching fetching{handle, version, source, there.length, rate, begun};
  std::vector<Task<>> fetches;
  for (const Run& run : missing(there, here, lost, ahead ? kRunMaxPaced : kRunMax)) {
    if (run.is_hole) {
      co_await gather_hole(handle, run, there.length);
    } else {
      fetches.push_back(fetch(&fetching, run));
    }
  }
  std::vector<Result<>> fetched = co_await all_of(std::move(fetches));
  reply.copied = fetching.copied;
  for (Result<>& one : fetched) co_await std::move(one);
  if (ahead) co_return reply;

  CopyTarget target;
  target.state.version = there.version;
  target.state.serial = there.serial;
  target.state.length = there.length;
  target.state.sealed = there.sealed;
  target.state.suspect = there.suspect;
  target.checksums = std::move(there.checksums);
  target.hashes = std::move(there.hashes);
  if (!MUTANT("records_not_copied")) target.records = co_await AppendRecords::decode(there.payload.view());
  target.state.digest =
      state_digest(target.state.length, target.state.sealed, target.checksums, target.records.digest());
  if (!lost.empty()) PROBE("a replica with bad blocks was copied because there was no better one");
  target.lost = std::move(lost);
  co_await disks_.install_copy(handle, version, std::move(target));
  gathering.forget();
  (void)co_await disks_.store_of(handle).repairs().repair_files(handle).outcome();  // its metadata file may be bad
  if (there.distrusted)
    disks_.store_of(handle).repairs().distrust(handle, "it is a copy of a replica that differed from the others");
  PROBE("a replica was resynced");
  log::info("made_equal",
            {{"chunk", handle}, {"version", version}, {"source", source.control}, {"copied", reply.copied}});
  reply.state = co_await disks_.store_of(handle).reads().state(handle);
  co_return reply;
}

// Blocks that replace only a part of a replica are stored twice until the copy has taken effect.
Task<std::vector<BlockAtHand>> Resync::begin_copy(ChunkHandle handle, const bus::InspectChunk::Reply* source) {
  std::vector<BlockAtHand> here = co_await disks_.begin_copy(handle);
  std::uint64_t bytes = 0, holes = 0;
  for (const Run& run : missing(*source, here, {}, kRunMax))
    (run.is_hole ? holes : bytes) += std::uint64_t{run.count} * kBlockSize;
  if (bytes + holes < source->length) bytes *= 2;
  if (co_await disks_.make_room_for_copy(handle, bytes)) here = co_await disks_.begin_copy(handle);
  co_return here;
}

Task<bus::InspectChunk::Reply> Resync::inspect(ChunkHandle handle, bus::Member source, bool verify) {
  for (int attempt = 1;; ++attempt) {
    bus::InspectChunk ask{handle, verify, verify, true};
    bus::CallOptions options;
    options.deadline = kInspectTime;
    options.receiver = source.server;
    Result<bus::InspectChunk::Reply> there =
        co_await endpoint_.call(bus::Peer::at(source.control), std::move(ask), options).outcome();
    if (there) co_return std::move(*there);
    if (attempt == kTries || !may_pass(there.error().code)) co_await fail(std::move(there));
  }
}

std::vector<std::uint32_t> Resync::lost(bus::InspectChunk::Reply& source, const std::vector<BlockAtHand>& here) {
  std::vector<std::uint32_t> lost;
  std::ranges::sort(source.bad);
  for (std::uint32_t block : source.bad) {
    if (block >= source.checksums.size()) continue;
    const bool at_hand = block < here.size() && here[block].checksum == source.checksums[block] &&
                         here[block].size == bytes_in_block(source.length, block);
    if (!at_hand) {
      lost.push_back(block);
    } else if (!source.hashes.empty()) {
      source.hashes[block] = here[block].hash;  // the source's hash is that of the damaged bytes
    }
  }
  return lost;
}

std::vector<Resync::Run> Resync::missing(const bus::InspectChunk::Reply& source, const std::vector<BlockAtHand>& here,
                                         const std::vector<std::uint32_t>& lost, std::uint32_t at_most) {
  std::vector<Run> runs;
  for (std::uint32_t block = 0; block < source.checksums.size(); ++block) {
    if (std::ranges::binary_search(lost, block)) continue;
    BlockAtHand wanted{source.checksums[block], bytes_in_block(source.length, block), 0};
    if (block < here.size()) wanted.hash = source.hashes.empty() ? here[block].hash : source.hashes[block];
    if (block < here.size() && here[block] == wanted) continue;
    const bool hole = is_hole(source, block);
    if (!runs.empty() && runs.back().first + runs.back().count == block && runs.back().is_hole == hole &&
        runs.back().count < (hole ? kRunMax : at_most)) {
      ++runs.back().count;
    } else {
      runs.push_back({block, 1, hole});
    }
  }
  return runs;
}

// Waits before a slot is taken, because copies that writers wait for must not queue behind this. One fetch at a time,
// so that each one sees how busy clients are now.
Task<> Resync::pace(Fetching* fetching, std::uint64_t bytes) {
  if (fetching->version.value != 0) co_return;
  Semaphore::Held turn = co_await fetching->turn.take(1);
  if (fetching->failed) co_return;
  const Instant now = endpoint_.executor().now();
  Instant due = now;
  if (fetching->rate > 0) {
    due = std::max(fetching->next, now - kMadeUpFor);
    fetching->next = due + std::chrono::nanoseconds(bytes * 1'000'000'000 / fetching->rate);
  }
  if (pace_.yield_rate() > 0 && pace_.serves_clients(now)) {
    if (now >= fetching->look_at) {
      fetching->endangered = co_await endangered(fetching->handle);
      fetching->look_at = now + kLookEvery;
    }
    if (!fetching->endangered) {
      PROBE("a copy yielded to clients");
      due = std::max(due, pace_.take(bytes, endpoint_.executor().now()));
    }
  }
  while (endpoint_.executor().now() < due && !fetching->failed)
    co_await endpoint_.executor().sleep(std::min<Duration>(due - endpoint_.executor().now(), 1s));
}

Task<bool> Resync::endangered(ChunkHandle handle) {
  const Result<bus::FindChunk::Reply> found = co_await master_.find_chunk(handle).outcome();
  if (!found) co_return true;
  const auto good = std::ranges::count_if(found->chunk.members, [&](const bus::ListChunks::Holder& one) {
    return one.member && one.state == "ok" && std::ranges::find(found->joining, one.server) == found->joining.end();
  });
  co_return found->goal > 1 && good < 2;
}

// The store gets zeros, so it checks a hole like any other block. It does not write them.
Task<> Resync::gather_hole(ChunkHandle handle, Run run, std::uint64_t length) {
  PROBE("a copy skipped a hole");
  const std::uint64_t begin = std::uint64_t{run.first} * kBlockSize;
  Bytes zeros = zero_bytes(std::min(std::uint64_t{run.count} * kBlockSize, length - begin));
  std::vector<std::uint32_t> checksums = wire_checksums(begin, zeros);
  co_await disks_.copy_blocks(handle, run.first, std::move(zeros), std::move(checksums), 0);
  co_await endpoint_.executor().sleep(Duration::zero());  // clients get a turn
}

// `fetching` lives in the frame of copy(), which awaits all fetches.
Task<> Resync::fetch(Fetching* fetching, Run run) {
  const Semaphore::Held running = co_await fetching->runs.take(1);
  co_await pace(fetching, std::min<std::uint64_t>(std::uint64_t{run.count} * kBlockSize,
                                                  fetching->length - std::uint64_t{run.first} * kBlockSize));
  Executor& executor = endpoint_.executor();
  const bool ahead = fetching->version.value == 0;
  CopyWindow& window = ahead && pace_.yield_rate() > 0 ? background_ : urgent_;
  for (std::uint32_t most = run.count; run.count > 0;) {
    CopyWindow::Slot slot = co_await window.take(std::min(most, run.count));
    TaskGroup watching;
    watching.spawn(release_if_stalled(&executor, &disks_, fetching->handle, &slot.held));
    const Instant begun = executor.now();
    const Run part{run.first, slot.blocks};
    Result<> done = co_await transfer(fetching, part).outcome();
    if (!done && (fetching->failed || done.error().code != Code::corrupt)) co_await std::move(done);
    // A copy in advance skips blocks that its source cannot read: another source may have them when a version begins.
    if (!done && std::exchange(most, 1) > 1) continue;
    run = {run.first + part.count, run.count - part.count};
    const Duration took = executor.now() - begun;
    const Duration round_trip = endpoint_.bus().distance(fetching->source.control);
    window.note(slot, took, round_trip);
    const Duration pause = pace_.pause_after(took - 3 * round_trip, executor.now());
    if (ahead && !fetching->endangered && pause > Duration::zero()) co_await executor.sleep(pause);
  }
}

Task<> Resync::transfer(Fetching* fetching, Run run) {
  const ChunkHandle handle = fetching->handle;
  const std::uint64_t begin = std::uint64_t{run.first} * kBlockSize;
  for (int attempt = 1;; ++attempt) {
    // The whole copy has failed: leave the slots to other copies.
    if (fetching->failed) co_await fail(Code::cancelled, "chunk {}: another part of it could not be copied", handle);
    std::optional<ChunkInfo> here = disks_.find(handle);
    if (fetching->version.value != 0 && (!here || here->fence != fetching->version)) {
      co_await fail(Code::stale_version, "chunk {} version {}: another version was promised meanwhile", handle,
                    fetching->version);
    }
    bus::ReadReplica ask;
    ask.handle = handle;
    ask.offset = begin;
    ask.size = std::min<std::uint64_t>(std::uint64_t{run.count} * kBlockSize, fetching->length - begin);
    const std::uint64_t size = ask.size;
    bus::CallOptions options;
    options.deadline = kFetchTime;
    options.receiver = fetching->source.server;
    Result<bus::ReadReplica::Reply> got =
        co_await endpoint_.call(bus::Peer::at(fetching->source.control), std::move(ask), options).outcome();
    if (!got && got.error().code == Code::corrupt && fetching->version.value == 0) co_await fail(got.error());
    if (!got && got.error().code == Code::deadline) got.error().cause = Cause::source_stalled;
    // The fault is the source's: it has reported it, and the sender of the order will name another source.
    if (!got && got.error().code == Code::corrupt)
      got = fail(Code::unavailable, "{}: {}", fetching->source.control, got.error().message);
    if (got && got->payload.size() != size) {
      got = fail(Code::stale_version, "chunk {}: {} has become shorter meanwhile", handle, fetching->source.control);
    }
    Result<> done;
    if (got) done = verify_wire(begin, got->payload, got->crcs);
    if (!done) ++counted.bad_clones;
    if (got && done)
      done = co_await disks_
                 .copy_blocks(handle, run.first, std::move(got->payload), std::move(got->crcs), got->written_zeros)
                 .outcome();
    if (got && done) {
      fetching->copied += size;
      counted.cloned_bytes += size;
      co_return;
    }
    Error error = got ? std::move(done).error() : std::move(got).error();
    if (attempt < kTries && may_pass(error.code)) continue;
    fetching->failed = true;
    co_await fail(std::move(error));
  }
}

void Resync::forget_old_copies() {
  const Instant now = endpoint_.executor().now();
  std::erase_if(gathered_, [&](const auto& one) {
    const bool copying = copies_.flies_between({one.first, Version{}}, {one.first, kLastVersion});
    if (copying || now - one.second < (disks_.is_low(one.first) ? kGatheredKeptWhenLow : kGatheredKept)) return false;
    disks_.store_of(one.first).copies().drop_copy(one.first);
    return true;
  });
}

}  // namespace gfs::chunkserver
