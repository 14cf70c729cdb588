#include "master/cluster/packs/pack_compactor.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "base/log.h"
#include "base/probe.h"

namespace gfs::master {

namespace {

constexpr Duration kTick = 10s, kPressedTick = 2s;
constexpr Duration kPause = 1ms;  // between two slices of a scan, so that requests are served
constexpr Duration kSettledKept = 24h;
constexpr std::size_t kSlice = 5000;            // packs or places that are visited without a pause
constexpr std::uint64_t kBatchFiles = 200'000;  // of all packs in one scan
constexpr std::size_t kSharersMax = 4096;       // files in one entry of the log

}  // namespace

Task<> PackCompactor::run() {
  Instant forgotten = executor_.now();
  while (true) {
    co_await executor_.sleep(is_pressed() ? kPressedTick : kTick);
    if (state_.pack_holds().expired(journal_.now())) {
      const HoldPacksOp op{.release_before = journal_.now() - PackHolds::kHoldMax};
      (void)co_await journal_.commit(op).outcome();
    }
    // Equal numbers of references can hide a change. This also drops the records of deleted packs.
    if (executor_.now() - forgotten > kSettledKept) {
      settled_.clear();
      forgotten = executor_.now();
    }
    Batch batch = co_await find_files(changed_packs());
    for (auto& [handle, found] : batch) {
      const Result<> done = co_await maintain(handle, std::move(found)).outcome();
      co_await executor_.sleep(kPause);  // a snapshot changes the references of many packs at once
      if (done) continue;
      log::write_limited(log::Level::warn, "pack_not_emptied", {{"chunk", handle}, {"why", done.error().text()}});
    }
  }
}

void PackCompactor::note_replicas(InodeId file) {
  if (!state_.chunks().part(file)) return;
  const ChunkHandle handle = state_.chunks().at(file, 0);
  layout_.activator.close_pack(handle);
  settled_.erase(handle);
  changing_.insert(handle);
}

// A pack whose files are being changed one by one waits, so that they do not move out needlessly.
PackCompactor::Batch PackCompactor::changed_packs() {
  Batch batch;
  std::size_t visited = 0;
  std::uint64_t files = 0;
  const Pack after = std::exchange(cursor_, {});
  state_.names().packs().walk(after.files, after.inode, [&](const Pack& pack) {
    const ChunkHandle handle = state_.chunks().at(pack.inode, 0);
    const std::optional<Chunk> chunk = state_.chunks().find(handle);
    const auto known = settled_.find(handle);
    const bool changed = chunk && chunk->shared() &&
                         (known == settled_.end() || known->second.references != chunk->references ||
                          known->second.sparse_quarters < sparse_quarters(chunk->configuration.members));
    if (changed && !changing_.contains(handle) && !layout_.activator.is_open_pack(handle, *chunk)) {
      batch[handle] = {pack.inode, chunk->references, {}};
      files += chunk->references;
    }
    const bool full = ++visited >= kSlice || files >= kBatchFiles;
    if (full) cursor_ = pack;
    return !full;
  });
  changing_.clear();
  return batch;
}

std::uint64_t PackCompactor::dead_bytes(ChunkHandle pack) const {
  const auto known = settled_.find(pack);
  return known != settled_.end() ? known->second.dead : 0;
}

std::uint32_t PackCompactor::sparse_quarters(const std::vector<ServerId>& members) const {
  std::uint32_t quarters = 1;
  for (const ServerId member : members) {
    const Server* server = servers_.find(member);
    if (server != nullptr && servers_.up(member, executor_.now()))
      quarters = std::max(quarters, sparse_quarters_on(server->space.space()));
  }
  return quarters;
}

bool PackCompactor::is_pressed() const {
  return std::ranges::any_of(servers_.all(), [this](const auto& one) { return sparse_quarters({one.first}) > 1; });
}

Task<PackCompactor::Batch> PackCompactor::find_files(Batch batch) {
  InodeId oldest{UINT64_MAX};
  std::uint64_t missing = 0;
  for (const auto& [handle, found] : batch) {
    oldest = std::min(oldest, found.pack);
    missing += found.references - 1;
  }
  // Most files are created after their pack. A stream that ended in an open pack may be older.
  const std::array<std::pair<InodeId, InodeId>, 2> ranges{{{oldest, InodeId{UINT64_MAX}}, {InodeId{}, oldest}}};
  for (const auto& range : ranges) {
    InodeId from = range.first;
    for (bool more = missing > 0; more;) {
      std::size_t visited = 0;
      more = false;
      state_.chunks().walk_borrowed(from, [&](InodeId file, std::uint32_t, ChunkHandle handle) {
        if (file >= range.second) return false;
        const auto found = batch.find(handle);
        const std::optional<ChunkPart> part = found != batch.end() ? state_.chunks().part(file) : std::nullopt;
        if (part) {
          found->second.files.push_back({file, *part, state_.names().inode(file)->replicas});
          --missing;
        }
        from = file.next();
        more = missing > 0 && ++visited == kSlice;
        return missing > 0 && !more;
      });
      if (more) co_await executor_.sleep(kPause);
    }
  }
  co_return batch;
}

Task<> PackCompactor::maintain(ChunkHandle handle, Examined found) {
  // Whether the pack is as the scan found it, apart from the files that have moved out since.
  const auto current = [&]() -> std::optional<Chunk> {
    std::optional<Chunk> chunk = state_.chunks().find(handle);
    const bool same = chunk && chunk->references == found.references && !changing_.contains(handle);
    return same ? std::move(chunk) : std::nullopt;
  };
  std::optional<Chunk> chunk = current();
  const std::uint64_t length = chunk ? length_of(handle, *chunk) : 0;
  if (length == 0 || found.files.size() + 1 != found.references) co_return;
  PackPlan plan = plan_pack(found.files, length, sparse_quarters(chunk->configuration.members));
  Settled settled{.sparse_quarters = static_cast<std::uint32_t>((plan.used * 4 - 1) / length),
                  .dead = length - std::min(length, plan.used)};
  for (std::vector<RepackOp::Part>& parts : plan.moves) {
    if (!current()) co_return;  // a new snapshot, for example, has files that must move along
    for (const RepackOp::Part& part : parts) found.references -= part.files.size();
    co_await move_out(handle, std::move(parts));
  }
  chunk = current();
  if (!chunk || plan.goal == 0) co_return;
  if (chunk->goal != plan.goal) {
    const SetPackGoalOp op{found.pack, plan.goal};
    (void)co_await journal_.commit(op);
  }
  settled.references = found.references;
  if (current() && plan.moves.empty()) settled_[handle] = settled;
}

Task<> PackCompactor::move_out(ChunkHandle pack, std::vector<RepackOp::Part> parts) {
  PROBE("a file was moved out of its pack in the background");
  if (parts.size() > 1) {
    PROBE("files were moved into a new pack");
    co_return co_await layout_.copies.repack(pack, std::move(parts));
  }
  const std::span<const InodeId> all(parts.front().files);
  for (std::size_t first = 0; first < all.size(); first += kSharersMax) {
    const std::span<const InodeId> some = all.subspan(first, std::min(kSharersMax, all.size() - first));
    std::vector<InodeId> group(some.begin(), some.end());
    co_await layout_.copies.move_out(std::move(group));
  }
}

std::uint64_t PackCompactor::length_of(ChunkHandle handle, const Chunk& chunk) const {
  std::uint64_t length = 0;
  for (const ServerId member : chunk.configuration.members) {
    if (const Held* held = servers_.held(member, handle)) length = std::max(length, held->length);
  }
  return length;
}

}  // namespace gfs::master
