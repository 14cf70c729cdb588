#include "client_cli/client/transfer/sparse_reader.h"

#include <algorithm>

namespace gfs::transfer {

SparseReader::SparseReader(client::File& file)
    : file_(static_cast<client::OpenFile&>(file)),
      at_(file.info().begin),
      data_end_(file.info().appends ? UINT64_MAX : 0) {
  file_.seek(at_);
}

// The cluster is asked only after a piece of zeros, so other files cost no additional request.
Task<SparseReader::Piece> SparseReader::next() {
  Bytes bytes = co_await file_.next();
  const std::uint64_t begin = std::exchange(at_, at_ + bytes.size());
  // Other pieces are small too while the link is congested.
  const bool is_small_end = bytes.empty() || (bytes.size() < client::kFragmentMax && at_ >= file_.size());
  if (begin < data_end_ || is_small_end || bytes.view() != client::zeros(bytes.size()).view())
    co_return Piece{0, std::move(bytes)};
  const auto data = (co_await file_.reader().find_data(file_.info().inode, file_.info().path, begin))
                        .value_or(client::ChunkReader::Extent{file_.size(), file_.size()});
  data_end_ = data.end;
  if (data.begin < at_) co_return Piece{0, std::move(bytes)};
  at_ = std::min(data.begin, file_.size());
  (void)co_await file_.read_gapless(at_ - 1, 1);  // fails if the file has lost its end instead
  file_.seek(at_);
  co_return Piece{at_ - begin, {}};
}

}  // namespace gfs::transfer
