#include "client_cli/transfer/transfer.h"

#include <algorithm>

#include "client_cli/client/io/open_file.h"
#include "client_cli/client/whole/checked_file.h"
#include "client_cli/transfer/local/local_attributes.h"

namespace gfs::transfer {
namespace {

using Piece = SparseReader::Piece;

// `next` returns an empty piece at the end.
Task<Moved> copy_pieces(std::function<Task<Piece>()> next, Target& target, NewFile::Settings to,
                        ProgressSink& progress) {
  const std::unique_ptr<NewFile> file = co_await target.create(std::move(to));
  Moved moved;
  for (Result<Piece> piece = co_await next().outcome(); !piece || piece->size() > 0;
       piece = co_await next().outcome()) {
    Result<> written = piece ? Result<>() : fail(piece.error());
    if (written) written = co_await file->append(piece->hole, piece->bytes).outcome();
    if (!written && written.error().outcome() == Outcome::did_not_happen) co_await file->drop();
    co_await std::move(written);
    moved.bytes += piece->size();
    progress.add(piece->size());
  }
  co_await file->finish();
  co_return moved;
}

struct SalvageReader {
  Task<Piece> next() {
    while (at < file.size()) {
      const client::FileMap::Run run = static_cast<const client::OpenFile&>(file).map().locate(at);
      if (run.offset >= damaged_end) by_block = false;
      const std::uint64_t unit = by_block ? Content::kBlock : kPiece,
                          size = std::min({unit - run.offset % unit, run.size, file.size() - at});
      Result<Bytes> bytes = co_await file.read_exactly(at, size).outcome();
      if (!bytes && bytes.error().code == Code::corrupt) {
        if (!std::exchange(by_block, true)) {
          damaged_end = run.offset + size;
          continue;
        }
        if (lost.empty() || lost.back().offset + lost.back().size != moved) lost.push_back({moved, 0});
        lost.back().size += size;
        bytes = client::zeros(size);
      }
      const Piece piece{0, co_await std::move(bytes)};
      moved += piece.size();
      at += size;
      if (piece.size() > 0) co_return piece;
    }
    co_return Piece{};
  }

  client::File& file;
  std::uint64_t at = file.info().begin, moved = 0;
  bool by_block = false;          // this piece has a damaged block
  std::uint64_t damaged_end = 0;  // the address of its end
  std::vector<Lost> lost = {};
};

}  // namespace

Task<Moved> copy_local(std::string path, bool follow_links, Target& target, NewFile::Settings to,
                       ProgressSink& progress) {
  LocalSource source = co_await LocalSource::open(path, follow_links);
  to.attributes = source.attributes();
  bool changed = false;
  const auto next = [&, size = std::uint64_t{0}]() mutable -> Task<Piece> {
    const Piece piece{size > Filesystem::kSmallFile ? source.skip_hole() : 0, Bytes::of(co_await source.read())};
    size += piece.size();
    changed = piece.size() == 0 && source.changed();
    co_return piece;
  };
  Moved moved = co_await copy_pieces(next, target, std::move(to), progress);
  if (changed) moved.doubt = kChangedWhileRead;
  co_return moved;
}

Task<Moved> copy_remote(Filesystem& filesystem, std::string path, Target& target, NewFile::Settings to,
                        ProgressSink& progress, client::Accept accept, LostByPath* lost) {
  const std::shared_ptr<client::CheckedFile> source = co_await client::CheckedFile::open(filesystem, path, accept);
  (void)co_await source->has_more();  // a copy that cannot be finished need not begin
  const std::shared_ptr<client::File>& file = source->file();
  to.original = file->info();
  to.size = file->size() - std::min(file->size(), file->info().begin);
  to.attributes = attributes_of(file->info());
  if (!target.has_chunks()) to.attributes = attributes_here(to.attributes, FileType::file);
  SparseReader reader(*file);
  SalvageReader salvage{*file};
  // A failure here keeps the copy from getting its name.
  const auto next = [&]() -> Task<Piece> {
    do {
      Task<Piece> reading = lost != nullptr ? salvage.next() : reader.next();
      Piece piece = co_await std::move(reading);
      if (piece.size() > 0) co_return piece;
    } while (co_await source->has_more());
    co_await source->confirm();
    co_return Piece{};
  };
  Moved moved = co_await copy_pieces(next, target, std::move(to), progress);
  if (!salvage.lost.empty()) (*lost)[path] = std::move(salvage.lost);
  moved.warning = source->warning();
  co_return moved;
}

Task<> copy_content(Content& content, Target& target, NewFile::Settings to) {
  const auto next = [&content, at = std::uint64_t{0}]() mutable -> Task<Piece> {
    const Bytes bytes = co_await content.read(at, std::min<std::uint64_t>(kPiece, content.size() - at));
    at += bytes.size();
    co_return at < content.size() && is_zero(bytes.view()) ? Piece{bytes.size(), {}} : Piece{0, bytes};
  };
  ProgressSink unseen;
  (void)co_await copy_pieces(next, target, std::move(to), unseen);
}

Result<SmallSource> read_small(const Step& step, bool replace) {
  Result<LocalSource> source = LocalSource::open(step.from, step.node.name.empty());
  if (!source) return fail(std::move(source));
  std::string all;
  while (all.size() <= Filesystem::kSmallFile) {
    Result<std::string> piece = source->read();
    if (!piece) return fail(std::move(piece));
    if (piece->empty()) break;
    all += *piece;
  }
  SmallSource small{{step.to, Bytes::of(std::move(all)), {replace, source->attributes()}}, {}};
  if (source->changed()) small.doubt = fmt::format("{} {}", step.from, kChangedWhileRead);
  return small;
}

Task<Moved> upload_small(Target& target, ProgressSink& progress, std::vector<Step> steps, bool replace) {
  Moved moved{.files = 0};
  std::vector<Filesystem::SmallFile> files;
  std::vector<std::pair<std::uint64_t, std::string>> sent;  // the size of each, and the doubt about it
  for (const Step& step : steps) {
    Result<SmallSource> small = read_small(step, replace);
    if (!small) {
      if (small.error().code == Code::cancelled) co_await fail(std::move(small));
      moved.failures.push_back(std::move(small).error());
      continue;
    }
    sent.emplace_back(small->file.bytes.size(), std::move(small->doubt));
    files.push_back(std::move(small->file));
  }
  if (files.empty()) co_return moved;
  std::vector<Result<>> stored = co_await target.store(std::move(files));
  for (std::size_t i = 0; i < stored.size(); ++i) {
    const auto& [size, doubt] = sent[i];
    progress.add(size);
    progress.add_file();
    if (!stored[i]) {
      moved.failures.push_back(std::move(stored[i]).error());
      continue;
    }
    ++moved.files;
    moved.bytes += size;
    if (!doubt.empty())
      moved.failures.push_back({Code::conflict, doubt, {{std::string(kThisMachine), "the file changed"}}});
  }
  co_return moved;
}

}  // namespace gfs::transfer
