#include "client_cli/s3/data/object_reader.h"

#include "client_cli/client/io/chunk_reader.h"

namespace gfs::s3 {

ObjectReader::ObjectReader(Call& call, Object object, Extent range)
    : buffers_(call.shared.buffers),
      filesystem_(call.filesystem),
      object_(std::move(object)),
      unfinished_(object_.content ? nullptr : call.objects.open(object_.version.inode, object_.key, range.end())),
      left_(range) {}

Task<Bytes> ObjectReader::next() {
  returned_.release();
  while (left_.size > 0 && buffers_.allows_more(ahead_.size())) co_await request_piece();
  if (ahead_.empty()) co_return Bytes();
  Ahead first = std::move(ahead_.front());
  ahead_.pop_front();
  Bytes bytes = co_await std::move(first.bytes);
  if (bytes.size() != first.piece.size)
    co_await fail(Code::conflict, "{} was truncated while it was being read", object_.key);
  returned_ = std::move(first.piece.memory);
  if (left_.size == 0 && ahead_.empty() && object_.content) co_await object_.content->confirm();
  co_return bytes;
}

Task<> ObjectReader::request_piece() {
  const std::uint64_t offset = left_.offset;
  Buffers::Piece piece = co_await buffers_.take_piece(offset);
  const std::uint64_t size = piece.size = std::min(piece.size, left_.size);
  left_ = {left_.offset + size, left_.size - size};
  Promise<Bytes> promise;
  ahead_.push_back({std::move(piece), promise.future()});
  reads_.spawn(unfinished_ ? unfinished_->read(offset, size) : object_.content->read(object_.begin + offset, size),
               [promise = std::move(promise)](Result<Bytes> bytes) mutable { promise.set(std::move(bytes)); });
}

}  // namespace gfs::s3
