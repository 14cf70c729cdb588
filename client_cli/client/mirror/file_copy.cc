#include "client_cli/client/mirror/file_copy.h"

#include <algorithm>

#include "base/encoding/hash64.h"
#include "base/probe.h"
#include "client_cli/client/transfer/comparison.h"

namespace gfs::mirror {

namespace {

constexpr std::size_t kBatchFiles = 256;
constexpr std::uint64_t kBatchSize = 2 << 20;
constexpr std::size_t kConcurrentReads = 16;
constexpr std::uint32_t kFailuresBeforeCheck = 2;

}  // namespace

std::string part_name(const std::string& name) {
  return fmt::format("{}/{:016x}", kPartsName, hash64(name.data(), name.size()));
}

// Returns nothing if the file is not a small, ordinary file any more.
Task<std::optional<Filesystem::SmallFile>> FileCopy::read_small(Work work) {
  const std::unique_ptr<ClusterFile> file = co_await context_.source.open(work.name);
  if (!file || file->info().appends || file->size() > Filesystem::kSmallFile) co_return std::nullopt;
  Bytes bytes = co_await file->read(0, file->size());
  if (!file->info().packed) {
    // The size and the bytes must be of the same moment.
    const std::unique_ptr<ClusterFile> again = co_await context_.source.open(work.name);
    const bool same = again && again->size() == file->size() &&
                      transfer::same_content(entry_of("", again->info()), entry_of("", file->info()));
    if (!same) co_return std::nullopt;
  }
  const bus::Attributes attributes = context_.target.storable(entry_of(work.name, file->info()));
  co_return Filesystem::SmallFile{work.name, std::move(bytes), {true, attributes}};
}

Task<> FileCopy::copy_small(std::function<void(const std::string&)> claim) {
  const std::uint64_t most = context_.options.rate == 0 ? kBatchSize : std::min(kBatchSize, context_.options.rate);
  std::uint64_t planned = 0;
  const auto fits = [&](const Work& work) { return std::exchange(planned, planned + work.size) < most; };
  const std::vector<Work> batch = context_.backlog.take(Lane::small, kBatchFiles, fits);
  if (batch.empty()) co_return;
  for (const Work& work : batch) {
    claim(work.name);
    storing_.insert(work.name);
  }
  co_await store_batch(batch);
  storing_.clear();
}

Task<> FileCopy::store_batch(std::vector<Work> batch) {
  Semaphore slots(kConcurrentReads);
  std::vector<Task<std::optional<Filesystem::SmallFile>>> reads;
  reads.reserve(batch.size());
  for (const Work& work : batch) reads.push_back(with_slot(slots, read_small(work)));
  std::vector<Result<std::optional<Filesystem::SmallFile>>> read = co_await all_of(std::move(reads));

  std::vector<Filesystem::SmallFile> files;
  std::vector<Work> storing;
  std::uint64_t bytes = 0;
  for (std::size_t i = 0; i < batch.size(); ++i) {
    Work work = batch[i];
    if (!read[i]) {
      work.alone = true;
      context_.finish(std::move(work), fail(std::move(read[i])));
    } else if (!*read[i]) {
      context_.pass_on(Lane::file, work);
    } else {
      bytes += (*read[i])->bytes.size();
      files.push_back(std::move(**read[i]));
      storing.push_back(std::move(work));
    }
  }
  if (files.empty()) co_return;
  co_await context_.throttle.pay(Throttle::Traffic::files, bytes);
  const Result<std::vector<Result<>>> stored = co_await context_.target.store(std::move(files)).outcome();
  context_.totals.bytes += bytes;
  for (std::size_t i = 0; i < storing.size(); ++i) {
    const Result<> result = stored ? (*stored)[i] : fail(stored.error());
    context_.totals.files += result ? 1 : 0;
    context_.finish(std::move(storing[i]), result);
  }
}

Task<bool> FileCopy::copy(Work work) {
  Target& target = context_.target;
  const std::unique_ptr<ClusterFile> source = co_await context_.source.open(work.name);
  if (!source || source->info().appends) co_return false;
  const std::optional<Entry> there = co_await target.find(work.name);
  if (there && (there->type != FileType::file || !there->special.empty())) co_return false;
  const std::string part = part_name(work.name);
  const bool suspicious = work.failures >= kFailuresBeforeCheck;
  if (suspicious && co_await is_damaged(part)) co_await target.discard(part);
  const bool from_scratch = suspicious && co_await is_damaged(work.name);
  if (there && !from_scratch && co_await has_copy(*source, *there, work)) co_return true;

  co_await prepare_parts();
  // The clone only saves traffic. A log is of no use, because its gaps cannot be written to.
  if (there && !from_scratch && !there->log && there->size > Filesystem::kSmallFile && !co_await target.find(part))
    (void)co_await target.clone(work.name, part).outcome();
  std::optional<Entry> built = co_await build(source->info().path, work.name);
  if (!built && !co_await context_.source.open(work.name)) co_return false;
  if (!built) built = co_await build_from_snapshot(work.name);
  if (!built) co_await fail(Code::unavailable, "the copy of {} differs from its source", source->info().path);
  built->attributes = target.storable(*built);
  built->name = part;
  co_await target.set_attributes(*std::move(built));
  co_await target.rename(part, work.name);
  ++context_.totals.files;
  co_return true;
}

// An outage must not cost the data, so a file counts as damaged only if the target can store another file.
Task<bool> FileCopy::is_damaged(std::string name) {
  if (!co_await context_.target.find(name)) co_return false;
  for (int attempt = 0; attempt < 2; ++attempt) {
    if (co_await hash_all(name).outcome()) co_return false;
    if (attempt == 0) co_await context_.marker_file.save();
  }
  PROBE("a mirror found a damaged file in its target");
  co_return true;
}

Task<> FileCopy::hash_all(std::string name) {
  const std::unique_ptr<Content> file = co_await context_.target.open(std::move(name), false);
  for (std::uint64_t at = file->begin(); at < file->size(); at += context_.chunk_size())
    (void)co_await file->hashes(at, std::min(context_.chunk_size(), file->size() - at));
}

// Updates the attributes if only they differ.
Task<bool> FileCopy::has_copy(ClusterFile& source, const Entry& there, const Work& work) {
  if (there.size != source.size()) co_return false;
  Entry wanted = entry_of(work.name, source.info());
  wanted.attributes = context_.target.storable(wanted);
  if (work.doubt != Doubt::none || !transfer::same_content(wanted, there)) {
    const std::unique_ptr<Content> copy = co_await context_.target.open(work.name, false);
    if (copy->size() != source.size() || !co_await same_bytes(source, *copy, source.size(), context_.chunk_size()))
      co_return false;
  }
  if (!transfer::same_attributes(wanted.attributes, there.attributes))
    co_await context_.target.set_attributes(std::move(wanted));
  co_return true;
}

// Every block was equal both when it was copied and when it was verified, so the copy shows a single moment.
Task<std::optional<Entry>> FileCopy::build(std::string path, std::string name) {
  Filesystem& filesystem = context_.source.filesystem();
  const std::unique_ptr<ClusterFile> before = co_await ClusterFile::open(filesystem, path);
  if (!before || before->info().appends) co_return std::nullopt;
  const std::unique_ptr<Content> part = co_await context_.target.open(part_name(name), true);
  co_await patch(*before, *part);
  co_await part->sync();
  const std::unique_ptr<ClusterFile> after = co_await ClusterFile::open(filesystem, path);
  if (!after || after->info().inode != before->info().inode || after->size() != before->size()) co_return std::nullopt;
  const std::unique_ptr<Content> stored = co_await context_.target.open(part_name(name), false);
  if (stored->size() != after->size() || !co_await same_bytes(*after, *stored, after->size(), context_.chunk_size()))
    co_return std::nullopt;
  co_return entry_of(std::move(name), after->info());
}

Task<std::optional<Entry>> FileCopy::build_from_snapshot(std::string name) {
  PROBE("a mirror copied a file from its snapshot");
  const Semaphore::Held turn = co_await snapshot_turn_.take(1);
  co_await remove_snapshot();
  const bus::CreateSnapshot::Reply snapshot =
      co_await context_.source.filesystem().create_snapshot(context_.source.path(name), snapshot_name());
  Result<std::optional<Entry>> built = co_await build(snapshot.info.path, std::move(name)).outcome();
  (void)co_await remove_snapshot().outcome();
  co_return std::move(built);
}

Task<> FileCopy::patch(ClusterFile& source, Content& part) {
  constexpr std::uint64_t kBlock = Content::kBlock;
  if (part.size() > source.size()) co_await part.resize(source.size());
  const std::uint64_t present = part.size(), chunk_size = context_.chunk_size();
  std::optional<Error> failed;
  TaskGroup writes;
  for (std::uint64_t chunk = 0; chunk < source.size() && !failed; chunk += chunk_size) {
    const std::uint64_t size = std::min(chunk_size, source.size() - chunk);
    std::vector<std::uint64_t> wanted, held;
    if (chunk < present) {
      held = co_await part.hashes(chunk, std::min(size, present - chunk));
      wanted = co_await source.hashes(chunk, size);
    }
    const auto is_held = [&](std::uint64_t at) {
      return at / kBlock < held.size() && held[at / kBlock] == wanted[at / kBlock];
    };
    for (std::uint64_t at = 0, end = 0; at < size && !failed; at = end) {
      end = std::min(size, at + kBlock);
      if (is_held(at)) continue;
      while (end < size && end - at < context_.throttle.piece() && !is_held(end)) end = std::min(size, end + kBlock);
      Bytes bytes = co_await source.read(chunk + at, end - at);
      // Zeros beyond the old end stay a hole. The last piece is always written, because it sets the size.
      const bool may_be_hole = chunk + at >= present && chunk + end < source.size();
      if (may_be_hole && bytes.view().find_first_not_of('\0') == std::string_view::npos) continue;
      co_await context_.throttle.pay(Throttle::Traffic::files, bytes.size());
      std::unique_ptr<Throttle::Slot> slot = co_await context_.throttle.reserve(bytes.size());
      writes.spawn(send(part, chunk + at, std::move(bytes), std::move(slot)), [&failed](Result<> done) {
        if (!done && !failed) failed = std::move(done).error();
      });
    }
  }
  co_await writes.idle();
  if (failed) co_await fail(*std::move(failed));
}

Task<> FileCopy::send(Content& part, std::uint64_t offset, Bytes bytes, std::unique_ptr<Throttle::Slot> slot) {
  const Instant start = context_.executor.now();
  context_.totals.bytes += bytes.size();
  co_await part.write(offset, std::move(bytes));
  slot->acknowledged(context_.executor.now() - start);
}

Task<> FileCopy::reuse(std::string from, std::string to, bool whole) {
  co_await prepare_parts();
  const Result<> moved = co_await context_.target.rename(part_name(from), part_name(to)).outcome();
  if (!moved && whole && !co_await context_.target.find(part_name(to)))
    co_await context_.target.clone(from, part_name(to));
}

Task<> FileCopy::prepare_parts() {
  untidy_ = true;
  // A failure may mean that another process has removed the directory.
  if (parts_made_at_ != context_.backlog.failed()) co_await context_.target.make_directory(kPartsName);
  parts_made_at_ = context_.backlog.failed();
}

Task<> FileCopy::clean_up() {
  if (!untidy_) co_return;
  parts_made_at_.reset();
  if (co_await context_.target.find(kPartsName)) co_await context_.target.discard(kPartsName);
  co_await remove_snapshot();
  untidy_ = false;
}

Task<> FileCopy::remove_snapshot() {
  Result<bus::RemoveSnapshot::Reply> removed =
      co_await context_.source.filesystem().remove_snapshot(snapshot_name()).outcome();
  if (!removed && removed.error().code != Code::not_found) co_await fail(std::move(removed));
}

}  // namespace gfs::mirror
