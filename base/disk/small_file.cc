#include "base/disk/small_file.h"

namespace gfs {

namespace {

Task<> write_small(Disk& disk, std::string path, Bytes bytes) {
  const std::shared_ptr<File> file = co_await disk.open(std::move(path), Disk::Mode::write);
  co_await file->write(0, bytes);
  co_await file->truncate(bytes.size());
  co_await file->sync();
}

}  // namespace

Task<Bytes> read_small(Disk& disk, std::string path, std::size_t size_max, SmallRead from) {
  if (!co_await disk.exists(path)) co_return Bytes();
  const std::shared_ptr<File> file = co_await disk.open(path, Disk::Mode::read);
  Bytes bytes = co_await (from == SmallRead::stored ? file->read_stored(0, size_max + 1) : file->read(0, size_max + 1));
  if (bytes.empty()) co_await fail(Code::corrupt, "{}: it is empty", path);
  co_return bytes;
}

Task<> replace_small(Disk& disk, std::string path, std::string content, std::string suffix) {
  const std::string temporary = path + suffix;
  Result<> written = co_await write_small(disk, temporary, Bytes::of(std::move(content))).outcome();
  if (!written) (void)co_await disk.remove(temporary).outcome();  // the next attempt gets other sectors
  co_await std::move(written);
  co_await disk.rename(temporary, path);
  co_await disk.sync_directory("");
}

}  // namespace gfs
