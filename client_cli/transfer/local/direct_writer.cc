#include "client_cli/transfer/local/direct_writer.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

namespace gfs::transfer {

namespace {

// Returns whether the mode of the descriptor has changed.
bool set_direct(int descriptor, bool direct) {
  const int flags = ::fcntl(descriptor, F_GETFL);
  const int wanted = direct ? flags | O_DIRECT : flags & ~O_DIRECT;
  return flags >= 0 && wanted != flags && ::fcntl(descriptor, F_SETFL, wanted) == 0;
}

}  // namespace

std::unique_ptr<DirectWriter> DirectWriter::open(int descriptor) {
  struct stat found{};
  if (::fstat(descriptor, &found) != 0 || major(found.st_dev) == 0 || !set_direct(descriptor, true)) return nullptr;
  return std::make_unique<DirectWriter>(descriptor);
}

DirectWriter::DirectWriter(int descriptor)
    : descriptor_(descriptor), buffer_(std::make_unique_for_overwrite<Buffer>()) {}

int DirectWriter::write(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::size_t copied = bytes.copy(buffer_->bytes.data() + gathered_, buffer_->bytes.size() - gathered_);
    bytes.remove_prefix(copied);
    gathered_ += copied;
    if (gathered_ < buffer_->bytes.size()) break;
    if (const int number = flush(); number != 0) return number;
  }
  return 0;
}

int DirectWriter::finish() {
  (void)set_direct(descriptor_, false);
  return flush();
}

int DirectWriter::flush() {
  std::string_view rest(buffer_->bytes.data(), std::exchange(gathered_, 0));
  while (!rest.empty()) {
    const ssize_t written = ::write(descriptor_, rest.data(), rest.size());
    const int number = errno;
    if (written >= 0) {
      rest.remove_prefix(static_cast<std::size_t>(written));
    } else if (number != EINTR && !(number == EINVAL && set_direct(descriptor_, false))) {
      return number;
    }
  }
  return 0;
}

}  // namespace gfs::transfer
