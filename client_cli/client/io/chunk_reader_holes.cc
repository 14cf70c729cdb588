// ChunkReader: tells holes and gaps from bytes that a file no longer has.
#include "base/encoding/crc32c.h"
#include "base/mutant.h"
#include "client_cli/client/cluster/fragments.h"
#include "client_cli/client/io/chunk_reader.h"

namespace gfs::client {
namespace {

constexpr std::uint32_t kHolePage = 16;  // layouts
constexpr std::uint32_t kCountedChunksMax = 64;

}  // namespace

// Missing bytes are a hole if the file covered them before they were read, and has lost nothing until afterwards.
// A truncation also shortens a sealed chunk, so its end is certainly a gap only if another chunk still follows.
Task<ReadResult> ChunkReader::read_filled(ChunkAt at, std::uint64_t offset, std::uint64_t size, Instant deadline) {
  const std::uint64_t begin = at.index * context_.master.chunk_size() + offset;
  std::optional<Now> before;
  End end;
  std::uint64_t covered = size;
  for (Backoff backoff;;) {
    ReadResult got = co_await read_committed(at, offset, size, deadline);
    const auto fill = [&got](std::uint64_t to) {
      got.filled += to - got.bytes.size();
      got.bytes = extended(std::move(got.bytes), to);
    };
    if (got.kind == ReadResult::Kind::hole || (!got.sealed && MUTANT("missing_bytes_are_zeros"))) fill(size);
    got.loss_stamp = end.loss_stamp;
    if (got.kind == ReadResult::Kind::gap && covered < size) got.kind = ReadResult::Kind::data;
    if (got.bytes.size() >= covered) co_return got;
    if (!before) deadline = context_.after_progress(deadline);
    const bool is_gap = got.kind == ReadResult::Kind::gap;
    if (before || !is_gap) context_.layouts.drop(at.inode, at.index, {got.handle, got.version});
    const Now now = co_await look_again(at, deadline);
    const bool truncating = now.truncation == bus::LocateForRead::Reply::kTruncating;
    if (is_gap && !truncating && now.handle == got.handle && now.chunk_behind) co_return got;
    if (before && !truncating && !got.in_doubt && now.handle == got.handle && now.truncation == before->truncation &&
        now.loss_stamp == before->loss_stamp) {
      if (is_gap) co_return got;
      // With --ack primary, a secondary may not have the bytes yet. The primary is asked for the length first.
      const bus::ChunkLayout layout = co_await locate(at, deadline);
      Attempts attempts("length of " + at.text());
      const Result<End> stored = co_await length_of(at, layout, context_.master.on_shadow(),
                                                    context_.settings.call_deadline, attempts, deadline)
                                     .outcome();
      if (!stored || stored->size <= offset + got.bytes.size()) {
        fill(covered);
        got.kind = ReadResult::Kind::hole;
        co_return got;
      }
    }
    if (before) {
      const Duration pause = backoff.next(context_.random);
      if (context_.executor.now() + pause >= deadline) {
        co_await fail(Code::unavailable, "the length of {} is not known: {}", at.text(),
                      got.in_doubt ? "a server that may have more of it is down" : "the file is being truncated");
      }
      co_await context_.executor.sleep(pause);
    }
    before = now;
    end = {now.size};
    if (end.size < begin + size) end = co_await find_end(at.inode, at.path, at.index + 1, For::reading, deadline);
    covered = end.in_doubt ? size : std::min(size, end.size - std::min(end.size, begin));
  }
}

Task<bool> ChunkReader::scan(ChunkAt at, std::uint64_t offset, std::uint64_t size,
                             std::function<void(const Bytes&)> visit) {
  for (const std::uint64_t end = offset + size; offset < end;) {
    const std::uint64_t piece = std::min(end - offset, kFragmentMax);
    const ReadResult got = co_await read_committed(at, offset, piece, context_.deadline());
    if (got.bytes.size() < piece && got.in_doubt)
      co_await fail(Code::unavailable, "a server that has {} is down", at.text());
    if (got.bytes.size() < piece) co_return false;
    visit(got.bytes.slice(0, piece));
    offset += piece;
  }
  co_return true;
}

Task<std::optional<std::uint32_t>> ChunkReader::checksum(ChunkAt at, std::uint64_t offset, std::uint64_t size) {
  std::uint32_t crc = 0;
  const auto add = [&crc](const Bytes& piece) { crc = crc32c(piece.span(), crc); };
  if (!co_await scan(std::move(at), offset, size, add)) co_return std::nullopt;
  co_return crc;
}

Task<std::optional<std::uint32_t>> ChunkReader::digest(ChunkAt at, std::uint64_t offset, std::uint64_t size) {
  std::vector<std::uint32_t> crcs;
  const auto add = [&crcs](const Bytes& piece) {
    std::ranges::copy(piece_checksums(0, piece), std::back_inserter(crcs));
  };
  if (!co_await scan(std::move(at), offset, size, add)) co_return std::nullopt;
  co_return digest_of(crcs);
}

Task<std::vector<ChunkReader::Extent>> ChunkReader::extents_of(ChunkAt at, bus::ChunkLayout layout, Instant deadline) {
  const std::uint64_t begin = layout.index * context_.master.chunk_size();
  Attempts attempts("length of " + at.text());
  std::vector<std::uint32_t> borders;
  const Result<End> length = co_await length_of(at, layout, context_.master.on_shadow(),
                                                context_.settings.call_deadline, attempts, deadline, &borders)
                                 .outcome();
  if (!length || length->in_doubt) co_await fail(Code::unavailable, "the holes of {} are not known", at.text());
  const bool is_sound = borders.size() % 2 == 0 && std::ranges::is_sorted(borders) &&
                        (borders.empty() || borders.back() * kBlockSize < length->size);
  std::vector<Extent> extents{{begin, begin + length->size}};
  for (std::size_t i = 0; is_sound && i < borders.size(); i += 2) {
    extents.back().end = begin + borders[i] * kBlockSize;
    extents.push_back({begin + borders[i + 1] * kBlockSize, begin + length->size});
  }
  std::erase_if(extents, [](const Extent& one) { return one.begin == one.end; });
  co_return extents;
}

// Whatever is uncertain counts as data, so that a read decides.
Task<std::optional<ChunkReader::Extent>> ChunkReader::find_data(InodeId inode, std::string path, std::uint64_t offset) {
  const std::uint64_t chunk_size = context_.master.chunk_size();
  for (auto first = static_cast<std::uint32_t>(offset / chunk_size);;) {
    const bus::LocateForRead::Reply page = co_await ask_page(inode, first, kHolePage, path, context_.deadline());
    for (const bus::ChunkLayout& layout : page.layout) {
      const ChunkAt at{inode, layout.index, path};
      const std::vector<Extent> whole{{layout.index * chunk_size, (layout.index + 1) * chunk_size}};
      const std::vector<Extent> extents =
          (co_await extents_of(at, layout, context_.deadline()).outcome()).value_or(whole);
      const auto found = std::ranges::upper_bound(extents, offset, {}, &Extent::end);
      if (found != extents.end()) co_return Extent{std::max(offset, found->begin), found->end};
    }
    if (first + std::uint64_t{kHolePage} >= page.chunks) co_return std::nullopt;
    first = std::max(page.next, first + kHolePage);
  }
}

Task<std::uint64_t> ChunkReader::count_holes(InodeId inode, std::string path, std::uint32_t chunks, std::uint64_t size,
                                             Instant deadline) {
  std::vector<Task<std::uint64_t>> requests;
  for (std::uint32_t index = 0; index < std::min(chunks, kCountedChunksMax); ++index)
    requests.push_back(count_holes_in({inode, index, path}, size, deadline));
  const std::vector<Result<std::uint64_t>> counts = co_await all_of(std::move(requests));
  std::uint64_t holes = 0;
  for (const Result<std::uint64_t>& count : counts) holes += co_await Result<std::uint64_t>(count);
  co_return holes;
}

Task<std::uint64_t> ChunkReader::count_holes_in(ChunkAt at, std::uint64_t size, Instant deadline) {
  const std::uint64_t chunk_size = context_.master.chunk_size();
  const bus::ChunkLayout layout = co_await locate(at, deadline);
  if (layout.handle.value == 0) co_return 0;
  const std::vector<Extent> extents = co_await extents_of(at, layout, deadline);
  std::uint64_t holes = std::min(chunk_size, size - std::min(size, at.index * chunk_size));
  for (const Extent& data : extents) holes -= std::min(data.end, size) - std::min(data.begin, size);
  co_return holes;
}

}  // namespace gfs::client
