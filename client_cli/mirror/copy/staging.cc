#include "client_cli/mirror/copy/staging.h"

#include <algorithm>
#include <set>

#include "base/probe.h"
#include "client_cli/client/snapshots.h"
#include "client_cli/transfer/target/descriptions.h"

namespace gfs::mirror {

namespace {

constexpr std::uint64_t kBlock = Content::kBlock;
constexpr std::uint32_t kFailuresBeforeCheck = 2;

}  // namespace

Task<std::optional<Staged>> Staging::fill(std::string path, std::string name, std::optional<Entry> base,
                                          bool may_grow) {
  const std::unique_ptr<ClusterFile> source = co_await ClusterFile::open(context_.source.filesystem(), path);
  if (!source) co_return std::nullopt;
  Staged staged{std::move(path), entry_of(name, source->info()), part_name(name)};
  staged.entry.size = source->size();
  staged.entry.attributes = context_.target.storable(staged.entry);
  if (base && base->size == source->size() && co_await has_bytes(base->name, *source, source->size())) {
    staged.copy = base->name;
  } else {
    co_await prepare_parts();
    const bool is_small = source->size() <= Filesystem::kSmallFile && !may_grow;
    co_await (is_small ? store_small(*source, staged.copy) : fill_part(*source, staged, std::move(base)));
  }
  staged.description = co_await transfer::description_of(context_.source.filesystem(), staged.path, staged.entry);
  co_return staged;
}

Task<bool> Staging::has_bytes(std::string name, ClusterFile& source, std::uint64_t size) {
  const std::unique_ptr<Content> copy = co_await context_.target.open(std::move(name), false);
  co_return copy->size() == size&& co_await same_bytes(source, *copy, size, context_.chunk_size());
}

Task<> Staging::fill_part(ClusterFile& source, Staged& staged, std::optional<Entry> base) {
  Target& target = context_.target;
  // The clone only saves traffic. A log is of no use, because its gaps cannot be written to.
  staged.similar = base && !base->log && base->size > Filesystem::kSmallFile && co_await shares_blocks(source, *base);
  std::optional<Entry> part = co_await target.find(staged.copy);
  if (staged.similar && !part) {
    staged.rewritten = (co_await target.clone(base->name, staged.copy).outcome()).value_or(0);
    part = co_await target.find(staged.copy);
  }
  staged.has_xattrs = part && part->has_xattrs;
  const std::unique_ptr<Content> content = co_await target.open(staged.copy, true);
  const std::uint64_t touched = co_await patch(source, *content);
  co_await content->sync();
  // A write copies a shared chunk: in the target that of a clone, and in the source that of a snapshot.
  if (staged.similar && (target.has_chunks() || staged.path != context_.source.path(staged.entry.name)))
    staged.rewritten += touched;
}

Task<> Staging::store_small(ClusterFile& source, std::string part) {
  Bytes bytes = co_await source.read(0, source.size());
  co_await context_.throttle.pay(Throttle::Traffic::files, bytes.size());
  context_.totals.bytes += bytes.size();
  if (co_await context_.target.find(part)) co_await context_.kept.erase(part, Deletion::working);
  std::vector<Filesystem::SmallFile> files{{std::move(part), std::move(bytes), {.replace = true}}};
  co_await std::move((co_await context_.target.store(std::move(files))).front());
}

// The first and the last chunk that both files have stand for the whole.
Task<bool> Staging::shares_blocks(ClusterFile& source, const Entry& base) {
  const std::unique_ptr<Content> old = co_await context_.target.open(base.name, false);
  const std::uint64_t end = std::min(old->size(), source.size()), chunk_size = context_.chunk_size();
  if (end == 0) co_return false;
  for (const std::uint64_t chunk : std::set<std::uint64_t>{0, (end - 1) / chunk_size * chunk_size}) {
    const std::vector<std::uint64_t> ours = co_await source.hashes(chunk, std::min(chunk_size, end - chunk));
    const std::vector<std::uint64_t> theirs = co_await old->hashes(chunk, std::min(chunk_size, end - chunk));
    for (std::size_t block = 0; block < std::min(ours.size(), theirs.size()); ++block) {
      if (ours[block] == theirs[block]) co_return true;
    }
  }
  co_return false;
}

Task<bool> Staging::verify(Staged staged, bool exact) {
  const Entry& entry = staged.entry;
  const std::unique_ptr<ClusterFile> now = co_await ClusterFile::open(context_.source.filesystem(), staged.path);
  if (!now || now->info().inode != entry.inode || now->info().incomplete != entry.incomplete) co_return false;
  if (exact ? now->size() != entry.size : now->size() < entry.size) co_return false;
  co_return co_await has_bytes(staged.copy, *now, entry.size);
}

Task<> Staging::finish(Staged staged) {
  if (staged.entry.has_xattrs || staged.has_xattrs) {
    ClusterTree file(context_.source.filesystem(), staged.path);
    transfer::Xattrs wanted = co_await file.xattrs("");
    wanted.erase(transfer::kDescription);  // a clone may have it, but no longer its bytes
    co_await context_.copy_xattrs(std::move(wanted), staged.copy, staged.description);
  }
  staged.entry.name = staged.copy;
  co_await context_.target.set_attributes(std::move(staged.entry));
}

Task<bool> Staging::finish_if_verified(Staged staged, bool exact) {
  if (!co_await verify(staged, exact)) co_return false;
  if (staged.is_new()) co_await finish(std::move(staged));
  co_return true;
}

Task<bool> Staging::extend(ClusterFile& source, Entry there, bool thorough) {
  CHECK(there.incomplete && !there.log, "only the copy of an open file is written in place");
  std::unique_ptr<Content> copy = co_await context_.target.open(there.name, false);
  const std::uint64_t end = copy->size();
  if (end >= source.size()) co_return false;
  if (thorough && !co_await same_bytes(source, *copy, end, context_.chunk_size())) co_return false;
  for (const std::uint64_t start : {std::uint64_t{0}, end - std::min(end, kBlock)}) {
    const Bytes copied = co_await copy->read(start, std::min(end, kBlock));
    if (copied != co_await source.read(start, std::min(end, kBlock))) co_return false;
  }
  PROBE("a mirror appended to the copy of an open file");
  copy = co_await context_.target.open(there.name, true);
  // One write at a time, so that the copy is a start of the source wherever this is interrupted.
  for (std::uint64_t at = end; at < source.size();) {
    const std::uint64_t size = std::min(context_.throttle.piece() - at % kBlock, source.size() - at);
    Bytes bytes = co_await source.read(at, size);
    if (at + size == source.size() || !transfer::is_zero(bytes.view()))
      co_await send(*copy, at, std::move(bytes), co_await context_.throttle.reserve(size));
    at += size;
  }
  co_await copy->sync();
  co_return true;
}

Task<std::uint64_t> Staging::patch(ClusterFile& source, Content& part) {
  if (part.size() > source.size()) co_await part.resize(source.size());
  const std::uint64_t present = part.size(), chunk_size = context_.chunk_size();
  std::uint64_t touched = 0;
  std::optional<Error> failed;
  TaskGroup writes;
  for (std::uint64_t chunk = 0; chunk < source.size() && !failed; chunk += chunk_size) {
    const std::uint64_t size = std::min(chunk_size, source.size() - chunk);
    std::vector<std::uint64_t> wanted, held;
    if (chunk < present) {
      held = co_await part.hashes(chunk, std::min(size, present - chunk));
      wanted = co_await source.hashes(chunk, size);
    }
    // Zeros beyond the old end stay a hole. The last block is always written, because it sets the size.
    const auto may_be_hole = [&](std::uint64_t at, std::uint64_t end) {
      return chunk + at >= present && chunk + end < source.size();
    };
    const auto is_done = [&](std::uint64_t at) {
      const std::uint64_t block = at / kBlock;
      if (block < held.size()) return held[block] == wanted[block];
      return block < wanted.size() && wanted[block] == transfer::hash_of_hole() && may_be_hole(at, at + kBlock);
    };
    bool has_written = false;
    for (std::uint64_t at = 0, end = 0; at < size && !failed; at = end) {
      end = std::min(size, at + kBlock);
      if (is_done(at)) continue;
      while (end < size && end - at < context_.throttle.piece() && !is_done(end)) end = std::min(size, end + kBlock);
      Bytes bytes = co_await source.read(chunk + at, end - at);
      if (may_be_hole(at, end) && transfer::is_zero(bytes.view())) {
        if (wanted.empty()) wanted = co_await source.hashes(chunk, size);  // the other holes need not be read
        continue;
      }
      has_written = true;
      std::unique_ptr<Throttle::Slot> slot = co_await context_.throttle.reserve(bytes.size());
      writes.spawn(send(part, chunk + at, std::move(bytes), std::move(slot)), [&failed](Result<> done) {
        if (!done && !failed) failed = std::move(done).error();
      });
    }
    if (has_written && chunk < present) touched += std::min(size, present - chunk);
  }
  co_await writes.idle();
  if (failed) co_await fail(*std::move(failed));
  co_return touched;
}

Task<> Staging::send(Content& part, std::uint64_t offset, Bytes bytes, std::unique_ptr<Throttle::Slot> slot) {
  const Instant start = context_.executor.now();
  context_.totals.bytes += bytes.size();
  co_await part.write(offset, std::move(bytes));
  slot->acknowledged(context_.executor.now() - start);
}

Task<> Staging::from_snapshot(std::string name, std::vector<std::string> only,
                              std::function<Task<bool>(std::string)> copy) {
  PROBE("a mirror copied a file from its snapshot");
  const Semaphore::Held turn = co_await snapshot_turn_.take(1);
  untidy_ = true;
  co_await remove_snapshot();
  bus::CreateSnapshot ask{.source = context_.source.path(only.empty() ? name : parent_name(name)),
                          .target = file_snapshot_name(context_.options.name),
                          .only = std::move(only)};
  std::string path = (co_await client::create_snapshot(context_.source.filesystem(), std::move(ask))).info.path;
  Result<bool> verified = co_await copy(std::move(path)).outcome();
  (void)co_await remove_snapshot().outcome();
  if (!co_await std::move(verified))
    co_await fail(Code::unavailable, "the copy of {} differs from its snapshot", context_.shown(name));
}

Task<> Staging::remove_snapshot() {
  return transfer::unless_absent(
      context_.source.filesystem().remove_snapshot(file_snapshot_name(context_.options.name)));
}

// An outage must not cost the data, so a file counts as damaged only if the target can store another file.
Task<bool> Staging::is_damaged(std::string name) {
  if (!co_await context_.target.find(name)) co_return false;
  for (int attempt = 0; attempt < 2; ++attempt) {
    if (co_await hash_all(name).outcome()) co_return false;
    if (attempt == 0) co_await context_.marker_file.save();
  }
  PROBE("a mirror found a damaged file in its target");
  co_return true;
}

Task<bool> Staging::finds_damage(std::string name, const Work& work) {
  if (work.failures < kFailuresBeforeCheck || work.lacks_space) co_return false;
  if (co_await is_damaged(part_name(name))) co_await context_.kept.erase(part_name(name), Deletion::working);
  co_return co_await is_damaged(std::move(name));
}

Task<> Staging::hash_all(std::string name) {
  const std::unique_ptr<Content> file = co_await context_.target.open(std::move(name), false);
  for (std::uint64_t at = file->begin(); at < file->size();) {
    const std::uint64_t size = std::min(file->rest_of_chunk(at, context_.chunk_size()), file->size() - at);
    (void)co_await file->hashes(at, size);
    at += size;
  }
}

Task<> Staging::reuse(std::string from, std::string name, bool move) {
  co_await prepare_parts();
  if (!co_await context_.target.find(from) || co_await context_.target.find(part_name(name))) co_return;
  if (move) co_return co_await context_.target.rename(std::move(from), part_name(name));
  (void)co_await context_.target.clone(std::move(from), part_name(name));
}

Task<> Staging::prepare_parts() {
  untidy_ = true;
  // A failure may mean that another process has removed the directory.
  if (parts_made_at_ != context_.backlog.failed()) (void)co_await context_.make_directories(kPartsName);
  parts_made_at_ = context_.backlog.failed();
}

Task<> Staging::clean_up() {
  if (!untidy_) co_return;
  parts_made_at_.reset();
  if (co_await context_.target.find(kPartsName)) co_await context_.kept.erase(kPartsName, Deletion::working);
  co_await remove_snapshot();
  untidy_ = false;
}

}  // namespace gfs::mirror
