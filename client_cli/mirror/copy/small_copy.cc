#include "client_cli/mirror/copy/small_copy.h"

#include <algorithm>

#include "client_cli/client/whole/version_reader.h"
#include "client_cli/mirror/copy/database_copy.h"

namespace gfs::mirror {

namespace {

constexpr std::size_t kBatchFiles = transfer::kPackedAtOnce;
constexpr std::uint64_t kBatchSize = 2 << 20;
constexpr std::size_t kConcurrentReads = 16;

bool is_small_and_closed(const bus::FileInfo& info) {
  return !info.appends && info.size <= Filesystem::kSmallFile && !info.incomplete && !info.xattrs;
}

}  // namespace

// Returns nothing if the file needs FileCopy.
Task<std::optional<Filesystem::SmallFile>> SmallCopy::read(Work work, const transfer::PackedFiles* packed) {
  const auto found = packed->find(context_.source.path(work.name));
  std::optional<transfer::PackedFile> file = found != packed->end() ? found->second : co_await read_alone(work.name);
  if (!file || !is_small_and_closed(file->info) || has_database_header(file->bytes.view())) co_return std::nullopt;
  const bus::Attributes attributes = context_.target.storable(entry_of(work.name, file->info));
  co_return Filesystem::SmallFile{work.name, std::move(file->bytes), {true, attributes}};
}

Task<std::optional<transfer::PackedFile>> SmallCopy::read_alone(std::string name) {
  const std::unique_ptr<ClusterFile> file = co_await context_.source.open(name);
  if (!file || !is_small_and_closed(file->info())) co_return std::nullopt;
  client::VersionReader version(context_.source.filesystem(), file->info().path);
  co_await version.open_now({.inode = file->info().inode});
  const bus::InodeRecord& record = version.found().record;
  Bytes bytes = co_await file->read(0, file->size());
  const bool is_whole = !version.found().writes.being_written && record.size == bytes.size() &&
                        record.attributes.mtime_ms == file->info().mtime_ms;
  if (!co_await version.confirm().outcome() || !is_whole) co_return std::nullopt;
  co_return transfer::PackedFile{file->info(), std::move(bytes)};
}

Task<> SmallCopy::copy_batch(std::function<void(const std::string&)> recall) {
  const std::uint64_t most = context_.options.rate == 0 ? kBatchSize : std::min(kBatchSize, context_.options.rate);
  std::uint64_t planned = 0;
  const auto fits = [&](const Work& work) { return std::exchange(planned, planned + work.size) < most; };
  const std::vector<Work> batch = context_.backlog.take(Lane::small, kBatchFiles, fits);
  if (batch.empty()) co_return;
  for (const Work& work : batch) {
    recall(work.name);
    storing_.insert(work.name);
  }
  co_await read_and_store(batch);
  storing_.clear();
}

Task<> SmallCopy::read_and_store(std::vector<Work> batch) {
  std::vector<std::string> paths;
  paths.reserve(batch.size());
  for (const Work& work : batch) paths.push_back(context_.source.path(work.name));
  const transfer::PackedFiles packed = co_await transfer::read_packed(context_.source.filesystem(), std::move(paths));
  const auto read_one = [&](const Work& work) { return read(work, &packed); };
  auto contents = co_await for_all<std::optional<Filesystem::SmallFile>>(batch, kConcurrentReads, read_one);

  std::vector<Filesystem::SmallFile> files;
  std::vector<Work> storing;
  std::vector<std::string> replaced;
  std::uint64_t bytes = 0;
  for (std::size_t i = 0; i < batch.size(); ++i) {
    Work work = batch[i];
    if (!contents[i]) {
      work.alone = true;
      context_.finish(std::move(work), fail(std::move(contents[i])));
    } else if (!*contents[i]) {
      context_.pass_on(Lane::file, work);
    } else {
      bytes += (*contents[i])->bytes.size();
      files.push_back(std::move(**contents[i]));
      if (work.replaces) replaced.push_back(work.name);
      storing.push_back(std::move(work));
    }
  }
  if (files.empty()) co_return;
  co_await context_.throttle.pay(Throttle::Traffic::files, bytes);
  const Result<> kept = co_await context_.kept.before_replacing(std::move(replaced)).outcome();
  const auto stored = kept ? co_await context_.target.store(std::move(files)).outcome() : fail(kept.error());
  context_.totals.bytes += bytes;
  for (std::size_t i = 0; i < storing.size(); ++i) {
    Result<> result = stored ? (*stored)[i] : fail(stored.error());
    context_.totals.files += result ? 1 : 0;
    if (result && !storing[i].replaces) context_.totals.turnover.note_created();
    if (result) result = co_await open_copies_.drop(storing[i].name).outcome();
    if (!result && is_lack_of_space(result.error().code))
      (void)co_await open_copies_.drop("", Deletion::for_space).outcome();
    context_.finish(std::move(storing[i]), result);
  }
}

}  // namespace gfs::mirror
