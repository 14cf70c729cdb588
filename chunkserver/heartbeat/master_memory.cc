#include "chunkserver/heartbeat/master_memory.h"

#include "base/disk/small_file.h"
#include "base/encoding/little_endian.h"
#include "base/log.h"
#include "base/probe.h"
#include "chunkserver/format/checked_file.h"
#include "chunkserver/monitoring/counters.h"

namespace gfs::chunkserver {

namespace {

constexpr std::uint64_t kMagic = 0x314e4545534647;  // "GFSEEN1"
constexpr std::uint32_t kFormat = 1;
constexpr std::size_t kSize = 8 + 4 + 16 + 3 * 8 + 4 + 8 + 4;
constexpr const char* kPath = "master_seen";
constexpr CheckedFile kFile{kPath, kMagic, kFormat, kSize};
constexpr const char* kCountPath = "epochs_counted_since";
}  // namespace

std::string encode_master_seen(ClusterId cluster, const MasterSeen& seen) {
  LittleEndianWriter out;
  out.raw(std::span<const std::uint8_t>(cluster.bytes));
  out.u64(seen.position.epoch);
  out.u64(seen.position.term);
  out.u64(seen.position.index);
  out.u32(seen.position.check);
  out.u64(static_cast<std::uint64_t>(seen.epoch_since_ms));
  return kFile.encode(out);
}

Result<MasterSeen> decode_master_seen(const Bytes& bytes, ClusterId cluster) {
  Result<ByteReader> in = kFile.decode(bytes);
  if (!in) return fail(std::move(in));
  ClusterId of;
  of.bytes = in->id();
  MasterSeen seen;
  seen.position.epoch = in->u64();
  seen.position.term = in->u64();
  seen.position.index = in->u64();
  seen.position.check = in->u32();
  seen.epoch_since_ms = static_cast<std::int64_t>(in->u64());
  if (of != cluster) return fail(Code::wrong_cluster, "{}: it belongs to cluster {}, not {}", kPath, of, cluster);
  return seen;
}

// If it is missing or damaged, the time begins anew: chunks are kept for longer.
Task<> MasterMemory::load_count(ClusterId cluster) {
  const Result<Bytes> bytes = co_await read_small(disk_, kCountPath, kSize).outcome();
  const Result<MasterSeen> read = decode_master_seen(bytes.value_or(Bytes()), cluster);
  if (read) counts_since_ms_ = read->epoch_since_ms;
}

Task<> MasterMemory::keep_count(ClusterId cluster) {
  const Result<> kept =
      co_await replace_small(disk_, kCountPath, encode_master_seen(cluster, {{}, counts_since_ms_})).outcome();
  if (!kept) log::write_limited(log::Level::warn, "epochs_counted_since_not_written", {{"why", kept.error().text()}});
}

Task<> MasterMemory::load(ClusterId cluster) {
  co_await load_count(cluster);
  const Result<Bytes> bytes = co_await read_small(disk_, kPath, kSize).outcome();
  if (bytes && bytes->empty()) co_return;
  if (!bytes && !is_damage(bytes.error())) co_await fail(bytes.error());
  Result<MasterSeen> read = bytes ? decode_master_seen(*bytes, cluster) : fail(bytes.error());
  if (!read && read.error().code == Code::wrong_version) co_await std::move(read);
  if (!read) {
    log::error("master_seen_damaged",
               {{"why", read.error().text()}, {"then", "the next master is accepted without this check"}});
    co_return;
  }
  seen_ = written_ = read->position;
  epoch_since_ms_ = read->epoch_since_ms;
}

Result<> MasterMemory::check(ServerId self, const bus::LogPosition& said) const {
  const bool same = said.epoch == seen_.epoch && said.term == seen_.term && said.index == seen_.index;
  const bool differs = same && said.check != 0 && seen_.check != 0 && said.check != seen_.check;
  if (!said.behind(seen_) && !differs) return {};
  ++counted.stale_masters;
  PROBE("a chunkserver refused a master that is behind");
  return fail(Code::refused, "{}", bus::refusal_of(said, self, seen_, differs));
}

Task<> MasterMemory::note(ClusterId cluster, bus::LogPosition said, std::int64_t now_ms) {
  const bool rises = said.epoch > written_.epoch;
  if (said.epoch > seen_.epoch) epoch_since_ms_ = now_ms;
  seen_ = said;
  const Instant now = executor_.now();
  const bool due = seen_ != written_ && group_.empty() && (!tried_ || now >= *tried_ + kWriteAfter);
  if (counts_since_ms_ == 0 && now_ms != 0) {
    counts_since_ms_ = now_ms;
    group_.spawn(keep_count(cluster));
  }
  if (!rises && !due) co_return;
  tried_ = now;
  if (rises) co_await group_.idle();
  group_.spawn(keep(cluster, said));
  if (rises) co_await group_.idle();
}

Task<> MasterMemory::flush(ClusterId cluster) {
  co_await group_.idle();
  if (seen_ != written_) co_await keep(cluster, seen_);
}

Task<> MasterMemory::keep(ClusterId cluster, bus::LogPosition position) {
  Result<> kept = co_await write(cluster, position).outcome();
  if (kept) {
    written_ = position;
  } else {
    log::write_limited(log::Level::warn, "master_seen_not_written", {{"why", kept.error().text()}});
  }
}

Task<> MasterMemory::write(ClusterId cluster, bus::LogPosition position) {
  co_await replace_small(disk_, kPath, encode_master_seen(cluster, {position, epoch_since_ms_}));
}

}  // namespace gfs::chunkserver
