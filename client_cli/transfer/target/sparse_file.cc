#include "client_cli/transfer/target/sparse_file.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "base/encoding/hash64.h"
#include "client_cli/transfer/local/local_files.h"

namespace gfs::transfer {

Result<> link_or_copy(const std::string& from, const std::string& to) {
  const int linked = ::link(from.c_str(), to.c_str());
  if (linked == 0 || (errno != EPERM && errno != ENOSYS && errno != ENOTSUP)) return checked(to, linked);
  Result<LocalSource> original = LocalSource::open(from, false);
  Result<NewLocalFile> copy = original ? NewLocalFile::begin(to, {}, original->attributes()) : fail(original.error());
  if (!copy) return fail(std::move(copy));
  for (Result<std::string> piece; !(piece = original->read()) || !piece->empty();) {
    if (Result<> written = piece ? copy->write(*piece) : fail(piece.error()); !written) return written;
  }
  Result<> done = copy->end();
  if (done) done = checked(to, ::fsync(copy->descriptor()));
  return done ? copy->appear() : done;
}

Result<std::uint64_t> SparseFile::size() const {
  struct stat found{};
  if (::fstat(number(), &found) != 0) return fail(local_error(path(), errno));
  if (!S_ISREG(found.st_mode)) return fail(Code::conflict, "{} is not a regular file", path());
  return static_cast<std::uint64_t>(found.st_size);
}

Result<Bytes> SparseFile::read(std::uint64_t offset, std::uint64_t size) const {
  std::string bytes(size, '\0');
  std::size_t have = 0;
  while (have < size) {
    const ssize_t got = ::pread(number(), bytes.data() + have, size - have, static_cast<off_t>(offset + have));
    if (got < 0) return fail(local_error(path(), errno));
    if (got == 0) break;
    have += static_cast<std::size_t>(got);
  }
  bytes.resize(have);
  return Bytes::of(std::move(bytes));
}

Result<std::vector<std::uint64_t>> SparseFile::hashes(std::uint64_t offset, std::uint64_t size) const {
  std::vector<std::uint64_t> all;
  for (std::uint64_t at = 0; at < size; at += Content::kBlock) {
    if (at + Content::kBlock < size && next_data(offset + at) >= offset + at + Content::kBlock) {
      all.push_back(hash_of_hole());
      continue;
    }
    Result<Bytes> block = read(offset + at, std::min(Content::kBlock, size - at));
    if (!block) return fail(std::move(block));
    all.push_back(hash64(block->data(), block->size()));
  }
  return all;
}

Result<> SparseFile::write(std::uint64_t offset, std::string_view bytes) const {
  const auto is_hole = [&](std::size_t at) {
    return bytes.size() - at >= Content::kBlock && is_zero(bytes.substr(at, Content::kBlock));
  };
  for (std::size_t at = 0, end = 0; at < bytes.size(); at = end) {
    const bool hole = is_hole(at);
    for (end = at + Content::kBlock; end < bytes.size() && is_hole(end) == hole;) end += Content::kBlock;
    const std::string_view run = bytes.substr(at, end - at);
    if (Result<> done = hole ? write_hole(offset + at, run) : write_data(offset + at, run); !done) return done;
  }
  return {};
}

Result<> SparseFile::write_hole(std::uint64_t offset, std::string_view zeros) const {
  const Result<std::uint64_t> end = size();
  if (!end) return fail(Error(end.error()));
  if (offset < *end && ::fallocate(number(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, static_cast<off_t>(offset),
                                   static_cast<off_t>(zeros.size())) != 0)
    return write_data(offset, zeros);
  return *end < offset + zeros.size() ? resize(offset + zeros.size()) : Result<>();
}

std::uint64_t SparseFile::next_data(std::uint64_t offset) const {
  const off_t found = ::lseek(number(), static_cast<off_t>(offset), SEEK_DATA);
  if (found >= 0) return static_cast<std::uint64_t>(found);
  return errno == ENXIO ? UINT64_MAX : offset;
}

Result<> SparseFile::write_data(std::uint64_t offset, std::string_view bytes) const {
  while (!bytes.empty()) {
    const ssize_t written = ::pwrite(number(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (written < 0) return fail(local_error(path(), errno));
    bytes.remove_prefix(static_cast<std::size_t>(written));
    offset += static_cast<std::uint64_t>(written);
  }
  return {};
}

Result<> SparseFile::resize(std::uint64_t size) const {
  return checked(path(), ::ftruncate(number(), static_cast<off_t>(size)));
}

// Linux keeps the pages that it could not write, and marks them as clean. A comparison would find them correct.
Result<> SparseFile::sync() const {
  Result<> synced = checked(path(), ::fsync(number()));
  if (!synced) (void)::posix_fadvise(number(), 0, 0, POSIX_FADV_DONTNEED);
  return synced;
}

Result<> SparseFile::share_with(const SparseFile& other) const {
  return checked(other.path(), ::ioctl(other.number(), FICLONE, number()));
}

Result<std::uint64_t> SparseFile::copy_to(const SparseFile& other) const {
  constexpr std::uint64_t kCopiedAtOnce = 1 << 20;
  Result<std::uint64_t> end = size();
  if (!end) return end;
  std::uint64_t written = 0;
  for (std::uint64_t at = next_data(0); at < *end; at = next_data(at + kCopiedAtOnce)) {
    Result<Bytes> bytes = read(at, kCopiedAtOnce);
    if (!bytes) return fail(std::move(bytes));
    if (Result<> done = other.write(at, bytes->view()); !done) return fail(std::move(done));
    written += bytes->size();
  }
  if (Result<> done = other.resize(*end); !done) return fail(std::move(done));
  return written;
}

}  // namespace gfs::transfer
