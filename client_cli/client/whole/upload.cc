#include "client_cli/client/whole/upload.h"

#include "client_cli/client/io/open_file.h"
#include "client_cli/client/io/pack_writer.h"

namespace gfs::client {

Task<> Upload::begin() {
  if (!file_) file_ = co_await filesystem_.begin_file(path_, replicas_);
  if (!small_.empty()) co_await file_->append(Bytes::of(std::exchange(small_, {})));
}

Task<> Upload::append(Bytes bytes) {
  if (!file_ && small_.size() + bytes.size() <= PackWriter::kFileMax) {
    small_ += bytes.view();
    co_return;
  }
  co_await begin();
  co_await file_->append(std::move(bytes));
}

Task<> Upload::skip(std::uint64_t size) {
  co_await begin();
  co_await static_cast<OpenFile&>(*file_).skip(size);
}

Task<FileInfo> Upload::finish() {
  if (!file_ && replicas_ == 0) {
    std::vector<Filesystem::SmallFile> one{{path_, Bytes::of(std::move(small_)), how_}};
    co_await std::move((co_await filesystem_.store_small(std::move(one))).front());
    co_return FileInfo{path_};
  }
  co_await begin();
  Result<FileInfo> named = co_await filesystem_.finish_file(file_, path_, how_).outcome();
  // If it may have got its name, it stays.
  if (!named && named.error().outcome() == Outcome::did_not_happen) co_await drop();
  co_return std::move(named);
}

Task<> Upload::drop() {
  if (file_) (void)co_await filesystem_.drop_file(file_).outcome();
}

}  // namespace gfs::client
