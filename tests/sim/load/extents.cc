#include "tests/sim/load/extents.h"

#include <algorithm>
#include <tuple>

#include "tests/sim/environment/sim_page.h"

namespace gfs::sim {

namespace {

// A prime number of pages, so that a piece at a wrong offset has other contents.
constexpr std::uint64_t kContentPeriod = 509 * SimPage::kSize;
constexpr std::uint64_t kTransferPiece = 1 << 20;

Bytes random_block() {
  Random random(1);
  std::string bytes(kContentPeriod, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random.next());
  return Bytes::of(bytes + bytes.substr(0, Extent::kSliceMax));
}

Result<> compare_contents(const Extent& extent, std::uint64_t from, const Bytes& found) {
  if (!found.empty() && found == extent.contents(from, found.size())) return {};
  return fail(Code::corrupt, "{} has wrong or missing bytes after offset {}", extent.path, extent.offset + from);
}

}  // namespace

Bytes Extent::contents(std::uint64_t from, std::uint64_t length) const {
  static const Bytes kRandomBlock = random_block();
  return kRandomBlock.slice((pattern * SimPage::kSize + from) % kContentPeriod, std::min(length, size - from));
}

Task<> upload_file(client::Filesystem& filesystem, Extent file) {
  if (file.size <= client::Filesystem::kSmallFile) {
    std::vector<client::Filesystem::SmallFile> files{{file.path, file.contents(), {}}};
    std::vector<Result<>> stored = co_await filesystem.store_small(std::move(files));
    co_await std::move(stored.front());
    co_return;
  }
  const std::shared_ptr<client::File> target = co_await filesystem.begin_file(file.path);
  for (std::uint64_t at = 0; at < file.size; at += kTransferPiece)
    co_await target->append(file.contents(at, kTransferPiece));
  const client::Filesystem::Finish how;
  (void)co_await filesystem.finish_file(target, file.path, how);
}

Task<> download_file(client::Filesystem& filesystem, Extent file) {
  const std::shared_ptr<client::File> source = co_await filesystem.open(file.path, client::Filesystem::Open::read);
  for (std::uint64_t at = 0; at < file.size;) {
    const Bytes piece = co_await source->next();
    co_await compare_contents(file, at, piece);
    at += piece.size();
  }
}

Task<> write_in_pieces(client::Filesystem& filesystem, Extent file, WritePattern how) {
  const std::shared_ptr<client::File> target =
      co_await filesystem.open(file.path, client::Filesystem::Open::create_new, how.replicas);
  for (std::uint64_t at = 0, count = 1; at < file.size; at += how.piece, ++count) {
    co_await target->write(at, file.contents(at, how.piece));
    if (count % how.pieces_per_sync == 0) co_await target->sync();
  }
  co_await target->close();
}

Task<> verify_extents(client::Filesystem& filesystem, std::vector<Extent> extents) {
  std::ranges::sort(extents, {}, [](const Extent& extent) { return std::tie(extent.path, extent.offset); });
  std::string path;
  std::shared_ptr<client::File> file;
  client::Written window;  // one read serves many small records
  for (const Extent& extent : extents) {
    if (std::exchange(path, extent.path) != extent.path) {
      file = co_await filesystem.open(path, client::Filesystem::Open::read);
      window = {};
    }
    for (std::uint64_t done = 0; done < extent.size;) {
      const std::uint64_t at = extent.offset + done;
      if (at < window.offset || at >= window.offset + window.bytes.size()) {
        window.offset = at;
        window.bytes = co_await file->read(at, kTransferPiece);
      }
      const Bytes found = window.bytes.slice(at - window.offset, extent.size - done);
      co_await compare_contents(extent, done, found);
      done += found.size();
    }
  }
}

}  // namespace gfs::sim
