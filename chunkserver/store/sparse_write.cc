#include "chunkserver/store/sparse_write.h"

#include "chunkserver/format/block_checksums.h"
#include "chunkserver/format/chunk_format.h"

namespace gfs::chunkserver {

bool is_zero_block(const Bytes& bytes, std::uint32_t number) {
  const std::string_view block = bytes.view().substr(std::size_t{number} * kBlockSize, kBlockSize);
  return block.find_first_not_of('\0') == std::string_view::npos;
}

std::uint64_t without_holes(std::uint64_t length, const std::vector<bool>& holes) {
  std::uint64_t stored = length;
  for (std::uint32_t block = 0; block < holes.size() && block < blocks_of(length); ++block) {
    if (holes[block]) stored -= bytes_in_block(length, block);
  }
  return stored;
}

Task<std::uint64_t> stored_size(Disk* disk, std::string path, std::uint64_t length) {
  if (length <= 2 * kBlockSize) co_return length;
  const Result<std::shared_ptr<File>> file = co_await disk->open(std::move(path), Disk::Mode::read).outcome();
  if (!file) co_return length;
  const Result<std::vector<bool>> holes = co_await (*file)->holes(kBlockSize).outcome();
  co_return holes ? without_holes(length, *holes) : length;
}

Task<std::uint64_t> write_sparsely(std::shared_ptr<File> file, std::uint64_t offset, Bytes bytes,
                                   std::uint32_t written_zeros) {
  const std::uint32_t blocks = blocks_of(bytes.size());
  std::uint64_t written = 0;
  for (std::uint32_t first = 0, end = 0; first < blocks; first = ++end) {
    while (end < blocks && ((written_zeros >> end & 1) != 0 || !is_zero_block(bytes, end))) ++end;
    if (end == first) continue;
    const std::uint64_t begin = std::uint64_t{first} * kBlockSize;
    const Bytes run = bytes.slice(begin, std::uint64_t{end - first} * kBlockSize);
    co_await file->write(offset + begin, run);
    written += run.size();
  }
  co_return written;
}

}  // namespace gfs::chunkserver
