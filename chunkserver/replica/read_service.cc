#include "chunkserver/replica/read_service.h"

#include <algorithm>

#include "base/mutant.h"
#include "base/probe.h"
#include "base/runtime/busy_polling.h"
#include "chunkserver/monitoring/counters.h"

namespace gfs::chunkserver {

namespace {

constexpr Duration kAskTime = 1s;
constexpr std::size_t kPrimariesMax = 1024;
constexpr Duration kWaitMax = 30s;
constexpr Duration kOnTheWay = 200ms;  // leave before the caller's deadline, so that the answer arrives in time

// The last block counts as data, so that a copy which skips the holes gets chunks of the same lengths.
std::vector<std::uint32_t> borders_of(const std::vector<bool>& holes, std::uint32_t blocks) {
  std::vector<std::uint32_t> borders;
  for (std::uint32_t block = 0; block < blocks; ++block) {
    const bool is_hole = block + 1 < blocks && block < holes.size() && holes[block];
    if (is_hole == (borders.size() % 2 == 0)) borders.push_back(block);
  }
  return borders;
}

}  // namespace

Task<bus::ReadChunk::Reply> ReadService::read(bus::ReadChunk ask, bus::Caller) {
  if (ask.size > kFragmentMax)
    co_await fail(Code::too_large, "a read of {} bytes ({} are allowed)", ask.size, kFragmentMax);
  if (ask.offset > kChunkSize)
    co_await fail(Code::invalid_argument, "a read at {}, past the end of any chunk", ask.offset);
  pace_.note_client(endpoint_.executor().now());
  announce_read(ask.size);
  const std::uint64_t end = ask.offset + ask.size;
  const std::int64_t durable = ask.packed && end > 0 ? static_cast<std::int64_t>(end) : ask.synced;
  ChunkInfo held = co_await readable(ask.handle, ask.version, ask.stale_ok, durable);
  if (held.returned) {
    co_await pass_gate(held, ask.stale_ok);
    held = co_await readable(ask.handle, ask.version, ask.stale_ok, durable);
  }
  const auto [length, in_doubt] = co_await visible_length(held, ask.synced, end);
  const std::uint64_t size = ask.offset >= length ? 0 : std::min(ask.size, length - ask.offset);
  const Instant begun = endpoint_.executor().now();
  Result<ReadBytes> got = co_await disks_.store_of(ask.handle).reads().read(ask.handle, ask.offset, size).outcome();
  if (!got) {
    if (got.error().code == Code::corrupt) ++counted.bad_reads;
    Error error = std::move(got).error();
    error.message = fmt::format("server {}: {}", self_, error.message);
    co_await fail(std::move(error));
  }
  counted.read_bytes += got->bytes.size();
  bus::ReadChunk::Reply reply;
  reply.crcs = std::move(got->checksums);
  reply.length = length;
  reply.version = got->version;
  reply.sealed = held.sealed && !in_doubt;
  reply.in_doubt = in_doubt;
  reply.unsettled = got->unsettled;
  reply.disk_us = to_us(endpoint_.executor().now() - begun);
  reply.payload = std::move(got->bytes);
  co_return reply;
}

Task<bus::ChunkLength::Reply> ReadService::length(bus::ChunkLength ask, bus::Caller caller) {
  if (ask.wait_ms == 0) {
    bus::ChunkLength::Reply reply = co_await length_now(ask);
    if (ask.holes && !reply.in_doubt) {
      const Result<std::vector<bool>> holes = co_await disks_.store_of(ask.handle).reads().holes(ask.handle).outcome();
      reply = co_await length_now(ask);  // the replica may have got another version meanwhile
      if (holes && !reply.in_doubt) reply.holes = borders_of(*holes, blocks_of(reply.length));
    }
    reply.overwritten = has_unreported_overwrite(ask.handle);
    co_return reply;
  }
  co_await growth_.room();
  Executor& executor = endpoint_.executor();
  const Duration wanted = std::min<Duration>(std::chrono::milliseconds(ask.wait_ms), kWaitMax);
  const Instant until = std::min(executor.now() + wanted, caller.deadline - kOnTheWay);
  GrowthNotifier::Watch watch(growth_, ask.handle);
  while (true) {
    bus::ChunkLength::Reply reply = co_await length_now(ask);
    if (reply.length > ask.known || reply.sealed || executor.now() >= until) co_return reply;
    co_await watch.change(until);
    // The committed length of another version may not be known yet, but it is not less than this one.
    const std::optional<ChunkInfo> held = disks_.find(ask.handle);
    if (!held || held->version == reply.version) continue;
    reply.version = held->version;
    co_return reply;
  }
}

Task<bus::ChunkLength::Reply> ReadService::length_now(bus::ChunkLength ask) {
  ChunkInfo held = co_await readable(ask.handle, ask.version, ask.stale_ok, ask.synced);
  if (held.returned) {
    co_await pass_gate(held, ask.stale_ok);
    held = co_await readable(ask.handle, ask.version, ask.stale_ok, ask.synced);
  }
  const auto [length, in_doubt] = co_await visible_length(held, ask.synced, UINT64_MAX);
  co_return bus::ChunkLength::Reply{length, held.version, held.sealed && !in_doubt, in_doubt};
}

Task<> ReadService::pass_gate(ChunkInfo held, bool stale_ok) {
  constexpr Duration kWait = 500ms, kPoll = 20ms;
  for (Duration waited{}; !stale_ok && gate_.awaits_comparison(held); waited += kPoll) {
    if (waited >= kWait)
      co_await fail(Code::unavailable, "server {}: chunk {} has not been compared with its other replicas yet", self_,
                    held.handle);
    co_await endpoint_.executor().sleep(kPoll);
  }
  // Without a master, this may be the last machine.
  if (gate_.withholds(held) && session_.check(endpoint_.executor().now()))
    co_await fail(Code::unavailable, "server {}: chunk {} is behind its other replicas", self_, held.handle);
}

Task<ReadService::Visible> ReadService::visible_length(ChunkInfo held, std::int64_t synced, std::uint64_t wanted) {
  if (synced < 0 || std::cmp_greater(synced, held.length)) co_return Visible{co_await committed_length(held)};
  const Visible only_synced{static_cast<std::uint64_t>(synced), true};
  if (held.suspect || (held.appended && !held.sealed && wanted <= only_synced.length)) co_return only_synced;
  const Result<std::uint64_t> committed = co_await committed_length(held).outcome();
  co_return committed ? Visible{*committed} : only_synced;
}

Result<ChunkInfo> ReadService::readable(ChunkHandle handle, Version version, bool stale_ok,
                                        std::int64_t durable) const {
  Result<> session = session_.check(endpoint_.executor().now());
  if (!session && !stale_ok) return fail(std::move(session));
  std::optional<ChunkInfo> held = disks_.find(handle);
  if (!held || held->version.value == 0) {
    return fail(Code::not_found, "server {}: chunk {} is not held here", self_, handle);
  }
  // Its disk has come back, or this server has only just started.
  if (!stale_ok && !disks_.compared(handle)) {
    return fail(Code::unavailable, "server {}: chunk {}: no master has registered this server with its disk yet", self_,
                handle);
  }
  if (held->version < version) {
    return fail(Code::stale_version, "server {}: chunk {} version {}: version {} is held here", self_, handle, version,
                held->version);
  }
  // A power cut can only have taken unsynced bytes, and recovery has verified what is left.
  const bool has_part = durable >= 0 && std::cmp_less_equal(durable, held->length);
  if (held->suspect && has_part) PROBE("a replica in doubt serves a packed file");
  if (held->suspect && !has_part) {
    return fail(Code::suspect, "server {}: chunk {} may have lost bytes in a power cut", self_, handle);
  }
  if (held->distrusted) {
    return fail(Code::corrupt, "server {}: chunk {} differs from its other replicas", self_, handle);
  }
  return *held;
}

Task<std::uint64_t> ReadService::committed_length(ChunkInfo held) {
  // A sealed chunk has only committed bytes. Only appends can still be undone.
  if (!held.appended || held.sealed || MUTANT("read_uncommitted")) co_return held.length;
  std::optional<std::uint64_t> known = marks_.readable(held.handle, held.version, held.serial, held.length);
  if (known && (*known == held.length || held.primary == self_)) co_return *known;
  if (held.primary == self_) {
    co_await fail(Code::unavailable, "server {}: the committed length of chunk {} version {} is not known here", self_,
                  held.handle, held.version);
  }
  PROBE("a secondary asked for a committed length");
  Result<bus::AskCommitted::Reply> answer = co_await ask_primary(held).outcome();
  if (!answer) {
    co_await fail(Code::unavailable, "server {}: the committed length of chunk {} version {} is not known: {}", self_,
                  held.handle, held.version, answer.error().text());
  }
  const std::optional<ChunkInfo> now = disks_.find(held.handle);
  if (!now || now->version != held.version) {
    co_await fail(Code::unavailable, "server {}: chunk {} version {}: another version is held now", self_, held.handle,
                  held.version);
  }
  if (now->serial < answer->serial) {
    co_await fail(Code::suspect, "server {}: chunk {} version {}: serial {} is the last one here, {} is on all members",
                  self_, held.handle, held.version, now->serial, answer->serial);
  }
  const std::uint64_t length = answer->serial >= now->serial ? now->length : answer->length;
  // This also notes a chunk that had been forgotten.
  marks_.applied(now->handle, now->version, now->serial, now->length);
  marks_.committed(now->handle, now->version, answer->serial, length);
  known = marks_.readable(now->handle, now->version, now->serial, now->length);
  if (!known) {
    co_await fail(Code::unavailable, "server {}: chunk {} version {}: its committed length is not known", self_,
                  held.handle, held.version);
  }
  co_return *known;
}

Task<bus::AskCommitted::Reply> ReadService::ask_primary(ChunkInfo held) {
  const bus::Address primary = co_await address_of_primary(held);
  bus::AskCommitted ask{held.handle, held.version};
  bus::CallOptions options;
  options.deadline = kAskTime;
  options.receiver = held.primary;
  Result<bus::AskCommitted::Reply> answer =
      co_await endpoint_.call(bus::Peer::at(primary), std::move(ask), options).outcome();
  if (!answer) primaries_.erase(held.primary);  // it may have another address by now
  co_return std::move(answer);
}

Task<bus::Address> ReadService::address_of_primary(ChunkInfo held) {
  bus::Address known = marks_.primary(held.handle);
  if (!known.empty()) co_return known;
  if (auto found = primaries_.find(held.primary); found != primaries_.end()) co_return found->second;
  PROBE("a secondary asked the master who its primary is");
  const Instant until = endpoint_.executor().now() + kAskTime;
  const bus::FindChunk::Reply chunk = co_await with_deadline(
      endpoint_.executor(), until, "asking the master for the primary's address", master_.find_chunk(held.handle));
  auto primary = std::ranges::find(chunk.chunk.members, held.primary, &bus::ListChunks::Holder::server);
  if (primary == chunk.chunk.members.end() || primary->address.empty())
    co_await fail(Code::not_primary, "the master knows no address of its primary, server {}", held.primary);
  if (primaries_.size() >= kPrimariesMax) primaries_.clear();
  primaries_[held.primary] = primary->address;
  co_return primary->address;
}

}  // namespace gfs::chunkserver
