#include "client_cli/mount/files/packed_writes.h"

#include "base/probe.h"
#include "bus/files/database_files.h"

namespace gfs::mount {
namespace {

constexpr int kStoresMax = 4;  // while the file is open; each one wastes the space of the one before
// A file of this size that keeps getting small changes is cheaper in a chunk of its own.
constexpr std::uint64_t kPatchedSizeMin = 16 << 10;
constexpr std::uint8_t kPatchesMax = 2;
constexpr int kStoreAttemptsMax = 4;

}  // namespace

bool PackedWrites::fits(std::uint64_t size) const {
  const InodeRecord& record = view_.record();
  if (record.pack.value != 0 && node_.patches >= kPatchesMax) return false;
  if (size > client::PackWriter::kSmallMax && record.size > 0) return false;  // it is stored only once
  return !has_chunks_ && stores_ < kStoresMax && !record.appends && (record.chunks == 0 || record.pack.value != 0) &&
         client::PackWriter::fits(size, services_.connection.chunk_size());
}

// The dirty ranges stay until the master has the new content, so that they can be applied to another base.
Task<std::optional<std::int64_t>> PackedWrites::store(bool closing, std::optional<Resize> resize) {
  const std::optional<std::uint64_t> new_size = resize.transform([](Resize one) { return one.size; });
  for (int attempt = 0; attempt < kStoreAttemptsMax; ++attempt) {
    co_await view_.update();
    co_await check_epoch();
    const InodeRecord base = view_.record();
    if (!fits(new_size.value_or(size())) || (resize && resize->only_extends && base.size >= resize->size)) break;
    const std::optional<DirtyRanges::Range> first = dirty_.next(0);
    const bool overwritten = !new_size && first && first->offset == 0 && first->size >= base.size;
    std::string content;
    if (base.pack.value != 0 && !overwritten) content = co_await packed_content(base);
    if (!fits(new_size.value_or(size())) || (!new_size && dirty_.empty())) break;
    content.resize(new_size.value_or(std::max(base.size, dirty_.end())));
    std::vector<Patch> patches;
    if (!new_size) dirty_.collect({0, content.size()}, patches);
    apply_patches(patches, 0, content);
    // After a restore, a packed database would be older than its journal.
    if (!closing && !new_size && is_sqlite_database(content)) break;
    const Bytes bytes = Bytes::of(std::move(content));
    const bool is_patch = !new_size && base.size >= kPatchedSizeMin && dirty_.cost() < base.size / 4;
    if (!new_size) since_store_.emplace();
    MountStep step = pending_.step(view_.inode());
    const auto add = [&] {
      return services_.connection.packs.add_content({base.inode, base.parent, base.replicas}, bytes);
    };
    const auto added = co_await services_.connection.persist<std::optional<client::PackWriter::Added>>(add);
    if (!added) break;
    step.kind = MountStep::Kind::store;
    step.flags = closing ? MountStep::kComplete : MountStep::kUnfinished;
    if (std::ranges::all_of(patches, [&base](const Patch& one) { return one.offset >= base.size; }))
      step.flags |= MountStep::kExtends;
    step.pack = added->pack;
    step.offset = added->offset;
    step.size = bytes.size();
    step.base_pack = base.pack;
    step.base_offset = base.offset;
    step.base_size = base.size;
    const std::int64_t time_ns = step.time_ns;
    const Result<Session::Applied> applied = co_await services_.session.submit(std::move(step)).outcome();
    if (applied) {
      ++stores_;
      node_.patches = is_patch ? node_.patches + 1 : 0;
      last_store_ = LastStore{applied->record.pack, added->offset, bus::epoch_of(node_.stamp)};
      // The record shows the file after the whole batch, when another mount may have stored it again.
      const bool ours = applied->record.offset == added->offset && applied->record.ctime_ns == time_ns;
      stored_ = closing || !ours ? Stored() : Stored{applied->record.pack, added->offset, bytes};
      if (since_store_) dirty_ = *std::exchange(since_store_, std::nullopt);
      view_.forget_layouts();
      co_return time_ns;
    }
    if (applied.error().code == Code::sealed) {
      services_.connection.packs.forget(added->pack);
    } else if (applied.error().code == Code::conflict) {
      PROBE("a small file was changed by two clients at once");
      co_await view_.refresh();
    } else {
      co_await fail(Error(applied.error()));
    }
  }
  since_store_.reset();
  co_return std::nullopt;
}

Task<std::string> PackedWrites::packed_content(InodeRecord base) {
  if (stored_.pack == base.pack && stored_.offset == base.offset) co_return stored_.bytes.str();
  co_return (co_await view_.read(0, base.size)).str();
}

Result<> PackedWrites::check_epoch() {
  if (!last_store_) return {};
  const InodeRecord& record = view_.record();
  const std::uint64_t epoch = bus::epoch_of(node_.stamp);
  const bool restored = epoch > std::exchange(last_store_->epoch, epoch);
  if (record.pack == last_store_->pack && record.offset == last_store_->offset) return {};
  if (restored || record.pack.value == 0) last_store_.reset();
  if (!restored) return {};
  return fail(Code::io_error, "acknowledged writes to {} may be missing: the master was restored to an earlier state",
              view_.info().path);
}

}  // namespace gfs::mount
