#include "client_cli/client/io/sparse_reader.h"

#include <algorithm>
#include <utility>

#include "client_cli/client/io/open_file.h"

namespace gfs::client {

SparseReader::SparseReader(File& file)
    : file_(static_cast<OpenFile&>(file)), at_(file.info().begin), data_end_(file.info().appends ? UINT64_MAX : 0) {
  file_.seek(at_);
}

// The cluster is asked only at a block of zeros, so other files cost no additional request.
Task<SparseReader::Piece> SparseReader::next() {
  if (rest_.empty()) rest_ = co_await file_.next();
  if (!rest_.empty() && bytes_before_zeros() == 0) {
    const auto data = (co_await file_.reader().find_data(file_.info().inode, file_.info().path, at_))
                          .value_or(ChunkReader::Extent{file_.size(), file_.size()});
    data_end_ = data.end;
    const std::uint64_t end = std::min(data.begin, file_.size());
    if (end > at_) co_return co_await skip_to(end);
  }
  const std::uint64_t size = bytes_before_zeros();
  Piece piece{0, size == 0 ? rest_ : rest_.slice(0, size)};
  rest_ = rest_.slice(piece.size());
  at_ += piece.size();
  co_return piece;
}

Task<SparseReader::Piece> SparseReader::skip_to(std::uint64_t end) {
  if (end > at_ + rest_.size()) file_.seek(end);
  (void)co_await file_.read_exactly(end - 1, 1);  // fails if the file has lost its end instead
  rest_ = rest_.slice(std::min<std::uint64_t>(end - at_, rest_.size()));
  const std::uint64_t begin = std::exchange(at_, end);
  co_return Piece{end - begin, {}};
}

std::uint64_t SparseReader::bytes_before_zeros() const {
  const std::uint64_t end = at_ + rest_.size();
  for (std::uint64_t block = std::max(at_, std::min(data_end_, end)); block < end;) {
    const std::uint64_t size = std::min(kBlockSize - block % kBlockSize, end - block);
    if (size == kBlockSize && rest_.view().substr(block - at_, size) == zeros(size).view()) return block - at_;
    block += size;
  }
  return rest_.size();
}

}  // namespace gfs::client
