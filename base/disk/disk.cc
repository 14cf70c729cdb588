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

Future<void> File::punch(std::uint64_t offset, std::uint64_t size) {
  return write(offset, Bytes::of(std::string(size, '\0')));
}

Future<std::vector<bool>> File::holes(std::uint64_t /*unit*/) {
  Promise<std::vector<bool>> none;
  Future<std::vector<bool>> future = none.future();
  none.set(std::vector<bool>());
  return future;
}

Bytes File::concatenate(const std::vector<Bytes>& parts) {
  if (parts.size() == 1) return parts.front();
  std::string whole;
  for (const Bytes& part : parts) whole.append(part.view());
  return Bytes::of(std::move(whole));
}

Task<File::StepsDone> File::run(std::vector<Step> steps) {
  for (std::size_t count = 0; count < steps.size(); ++count) {
    Step& step = steps[count];
    Future<void> running = step.is_sync ? step.file->sync() : step.file->write(step.offset, std::move(step.bytes));
    if (Result<> done = co_await std::move(running).outcome(); !done)
      co_return StepsDone{count, std::move(done).error()};
  }
  co_return StepsDone{steps.size()};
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
