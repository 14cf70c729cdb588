#include "base/disk/disk.h"

namespace gfs {

Task<> File::write_durably(std::uint64_t offset, Bytes bytes) {
  co_await write(offset, std::move(bytes));
  Result<> synced = co_await sync().outcome();
  if (!synced) co_await fail(Code::io_error, "{}", synced.error().text());
}

Future<void> File::write_direct(std::uint64_t offset, std::vector<Bytes> parts) {
  return write(offset, concatenate(parts));
}

Bytes File::concatenate(const std::vector<Bytes>& parts) {
  if (parts.size() == 1) return parts.front();
  std::string whole;
  for (const Bytes& part : parts) whole.append(part.view());
  return Bytes::of(std::move(whole));
}

Task<std::optional<Error>> File::write_then(std::uint64_t offset, Bytes bytes, Write next) {
  co_await write(offset, std::move(bytes));
  Result<> second = co_await next.file->write(next.offset, std::move(next.bytes)).outcome();
  co_return second ? std::nullopt : std::optional(std::move(second).error());
}

Task<> remove_if_there(Disk& disk, std::string path) {
  Result<> removed = co_await disk.remove(std::move(path)).outcome();
  if (!removed && removed.error().code != Code::not_found) co_await std::move(removed);
}

Task<> File::allocate(std::uint64_t size) {
  const Bytes zeros = Bytes::of(std::string(std::min<std::uint64_t>(size, 1 << 20), '\0'));
  for (std::uint64_t at = 0; at < size; at += zeros.size()) co_await write(at, zeros.slice(0, size - at));
}

}  // namespace gfs
