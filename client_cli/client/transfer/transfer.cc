#include "client_cli/client/transfer/transfer.h"

#include <algorithm>
#include <utility>

#include "client_cli/client/transfer/local/local_attributes.h"
#include "client_cli/client/transfer/paths.h"
#include "client_cli/client/transfer/sparse_reader.h"
#include "client_cli/client/transfer/target/descriptions.h"

namespace gfs::transfer {

namespace {

constexpr std::string_view kChanged =
    "changed while it was read: what is stored may be neither the old nor the new one";

// A local file whose first bytes have been read.
struct StartedSource {
  LocalSource file;
  std::string start;
};

Task<Moved> send(StartedSource& source, ProgressSink& progress, RemoteTarget& target) {
  Moved moved;
  while (true) {
    std::string piece = std::exchange(source.start, {});
    if (const std::uint64_t hole = piece.empty() ? source.file.skip_hole() : 0; hole > 0) {
      co_await target.skip(hole);
      moved.bytes += hole;
      progress.add(hole);
    }
    if (piece.empty()) piece = co_await source.file.read();
    const std::uint64_t size = piece.size();
    if (size == 0) break;
    Bytes bytes = Bytes::of(std::move(piece));
    co_await target.file().append(std::move(bytes));
    moved.bytes += size;
    progress.add(size);
  }
  if (source.file.changed()) moved.doubt = kChanged;
  co_return moved;
}

Task<Moved> send(client::File& source, ProgressSink& progress, RemoteTarget& target) {
  Moved moved;
  for (SparseReader reader(source);;) {
    SparseReader::Piece piece = co_await reader.next();
    if (piece.size() == 0) break;
    moved.bytes += piece.size();
    progress.add(piece.size());
    Task<> stored = piece.hole > 0 ? target.skip(piece.hole) : target.file().append(std::move(piece.bytes));
    co_await std::move(stored);
  }
  moved.only_synced = source.in_doubt();
  co_return moved;
}

// The synced part of a file must not replace a copy that may have more of it.
Result<> check_may_replace(const client::File& source, std::uint64_t copy_size) {
  if (!source.in_doubt() || copy_size <= source.size()) return {};
  if (client::has_lost_end(source))
    return fail(Code::corrupt, "the last chunk of {} is lost, and the existing copy is longer", source.info().path);
  return fail(Code::unavailable,
              "only the synced part of {} is readable while a server is down, and the existing copy is longer",
              source.info().path);
}

template <class Source>
Task<Moved> send_all(Filesystem& filesystem, Source& source, ProgressSink& progress, RemoteTarget::Settings settings,
                     bus::FileInfo original = {}) {
  std::shared_ptr<RemoteTarget> target = co_await RemoteTarget::begin(filesystem, std::move(settings));
  Result<Moved> moved = co_await send(source, progress, *target).outcome();
  Result<bus::FileInfo> made = moved ? Result<bus::FileInfo>() : fail(moved.error());
  if (made) made = co_await target->finish().outcome();
  // If it may have got its name, it stays.
  if (!made && made.error().outcome() == Outcome::did_not_happen) (void)co_await target->drop().outcome();
  bus::FileInfo copy = co_await std::move(made);
  if (original.xattrs) co_await copy_description(filesystem, std::move(original), std::move(copy));
  co_return *std::move(moved);
}

}  // namespace

Task<std::shared_ptr<RemoteTarget>> RemoteTarget::begin(Filesystem& filesystem, Settings settings) {
  std::shared_ptr<RemoteTarget> target(new RemoteTarget(filesystem, std::move(settings)));
  const Settings& wanted = target->settings_;
  target->file_ = co_await filesystem.begin_file(wanted.path, wanted.replicas);
  co_return target;
}

Task<bus::FileInfo> RemoteTarget::finish() {
  Filesystem::Finish how{settings_.replace, settings_.attributes};
  co_return co_await filesystem_.finish_file(file_, settings_.path, how);
}

Task<> RemoteTarget::skip(std::uint64_t size) { return static_cast<client::OpenFile&>(*file_).skip(size); }

Task<> RemoteTarget::drop() { return filesystem_.drop_file(file_); }

Task<Moved> upload(Filesystem& filesystem, ProgressSink& progress, std::string local, bool follow_links,
                   RemoteTarget::Settings settings) {
  StartedSource source{co_await LocalSource::open(local, follow_links), {}};
  settings.attributes = source.file.attributes();
  bool whole = false;
  while (!whole && source.start.size() <= Filesystem::kSmallFile) {
    const std::string piece = co_await source.file.read();
    whole = piece.empty();
    source.start += piece;
  }
  if (!whole || settings.replicas > 0) co_return co_await send_all(filesystem, source, progress, std::move(settings));
  Moved moved{source.start.size(), std::string(source.file.changed() ? kChanged : "")};
  std::vector<Filesystem::SmallFile> one;
  one.push_back({settings.path, Bytes::of(std::move(source.start)), {settings.replace, settings.attributes}});
  std::vector<Result<>> stored = co_await filesystem.store_small(std::move(one));
  co_await std::move(stored.front());
  progress.add(moved.bytes);
  co_return moved;
}

Task<Moved> download(Filesystem& filesystem, ProgressSink& progress, std::string remote, std::string local,
                     LocalTarget::Onto onto, LocalArrivals& arrivals) {
  Filesystem::Open how = Filesystem::Open::read;
  std::shared_ptr<client::File> file = co_await filesystem.open(std::move(remote), how);
  if (struct stat there{}; file->in_doubt() && ::stat(local.c_str(), &there) == 0)
    co_await check_may_replace(*file, static_cast<std::uint64_t>(there.st_size));
  const bus::Attributes attributes = attributes_here(attributes_of(file->info()), file->info().type);
  LocalTarget target = co_await LocalTarget::begin(std::move(local), onto, attributes);
  target.expect(file->size() - std::min(file->size(), file->info().begin));
  std::uint64_t moved = 0;
  for (SparseReader reader(*file);;) {
    const SparseReader::Piece piece = co_await reader.next();
    if (piece.size() == 0) break;
    co_await (piece.hole > 0 ? target.skip(piece.hole) : target.write(piece.bytes.view()));
    moved += piece.size();
    progress.add(piece.size());
  }
  co_await target.end();
  arrivals.add(std::move(target));
  co_return Moved{.bytes = moved, .only_synced = file->in_doubt()};
}

Task<Moved> salvage(Filesystem& filesystem, ProgressSink& progress, std::string remote, std::string local,
                    LocalTarget::Onto onto, LocalArrivals& arrivals, LostByPath* lost) {
  constexpr std::uint64_t kBlock = 64 << 10;  // one checksum covers this much
  Filesystem::Open how = Filesystem::Open::read;
  std::shared_ptr<client::File> file = co_await filesystem.open(remote, how);
  const bus::Attributes attributes = attributes_here(attributes_of(file->info()), file->info().type);
  LocalTarget target = co_await LocalTarget::begin(std::move(local), onto, attributes);
  std::uint64_t moved = 0;
  std::vector<Lost> gone;
  bool by_block = false;  // this piece has a damaged block
  for (std::uint64_t at = file->info().begin; at < file->size();) {
    const std::uint64_t unit = by_block ? kBlock : kPiece;
    const std::uint64_t size = std::min(unit - at % unit, file->size() - at);
    Result<Bytes> bytes = co_await file->read_gapless(at, size).outcome();
    const bool damaged = !bytes && bytes.error().code == Code::corrupt;
    if (damaged && !std::exchange(by_block, true)) continue;
    if (damaged) {
      const bool goes_on = !gone.empty() && gone.back().offset + gone.back().size == moved;
      if (!goes_on) gone.push_back({moved, 0});
      gone.back().size += size;
      bytes = Bytes::of(std::string(size, '\0'));
    }
    const Bytes piece = co_await std::move(bytes);
    co_await target.write(piece.view());
    moved += piece.size();
    progress.add(size);
    at += size;
    if (at % kPiece == 0) by_block = false;
  }
  co_await target.end();
  arrivals.add(std::move(target));
  if (!gone.empty()) (*lost)[remote] = std::move(gone);
  co_return Moved{.bytes = moved, .only_synced = file->in_doubt()};
}

Task<Moved> copy(Filesystem& filesystem, ProgressSink& progress, std::string source, RemoteTarget::Settings settings) {
  Filesystem::Open how = Filesystem::Open::read;
  std::shared_ptr<client::File> file = co_await filesystem.open(std::move(source), how);
  settings.attributes = attributes_of(file->info());
  if (file->in_doubt())
    co_await check_may_replace(*file, (co_await filesystem.stat(settings.path).outcome()).value_or(FileInfo()).size);
  // Only a file with the replica count of its directory is packed.
  if (file->size() <= Filesystem::kSmallFile) {
    const Result<bus::GetPolicy::Reply> policy = co_await filesystem.policy(parent_of(settings.path)).outcome();
    if (policy && std::cmp_equal(policy->effective.replicas, settings.replicas)) settings.replicas = 0;
  }
  co_return co_await send_all(filesystem, *file, progress, std::move(settings), file->info());
}

}  // namespace gfs::transfer
