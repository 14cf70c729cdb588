#include <sys/stat.h>

#include "tests/sim/mount/system_calls.h"

namespace gfs::sim::mounts {

namespace {

constexpr std::uint64_t kReadAhead = 128 << 10;

}  // namespace

Descriptor::Descriptor(SystemCalls& calls, InodeRef inode, mount::HandleId handle)
    : calls_(calls), inode_(std::move(inode)), handle_(handle) {}

Descriptor::~Descriptor() {
  if (handle_ != 0) calls_.closing_.spawn(calls_.close_abandoned(inode_, handle_));
}

Task<mount::Status> Descriptor::status() { return calls_.refresh(inode_); }

Task<std::string> Descriptor::read(std::uint64_t offset, std::uint64_t size) {
  if (offset + size > inode_->status.size) (void)co_await status();
  std::string bytes;
  while (true) {
    const std::uint64_t next = offset + bytes.size(), end = std::min(offset + size, inode_->status.size);
    if (next >= end) co_return bytes;
    const auto page = inode_->pages.find(next - next % kPageSize);
    if (page != inode_->pages.end()) {
      bytes.append(page->second, next % kPageSize, end - next);
    } else {
      co_await read_pages(next - next % kPageSize);
    }
  }
}

Task<std::string> Descriptor::read_all() {
  std::string bytes;
  while (true) {
    const std::string more = co_await read(bytes.size(), 1 << 30);
    if (more.empty()) co_return bytes;
    bytes += more;
  }
}

Task<> Descriptor::read_pages(std::uint64_t offset) {
  const Semaphore::Held busy = co_await inode_->page_lock.take(kShared);
  std::uint64_t size = kPageSize;
  while (size < kReadAhead && offset + size < inode_->status.size && !inode_->pages.contains(offset + size))
    size += kPageSize;
  std::uint64_t asked = calls_.kernel_.version();
  const std::uint64_t drops = inode_->page_drops;
  Result<Bytes> ahead = co_await calls_.volume_.read(handle_, offset, size).outcome();
  if (!ahead) {  // after a failed read-ahead, the kernel reads the page that is needed
    asked = calls_.kernel_.version();
    size = kPageSize;
    ahead = co_await calls_.volume_.read(handle_, offset, size).outcome();
  }
  const Bytes bytes = co_await std::move(ahead);
  if (inode_->page_drops != drops) co_return;
  for (std::uint64_t done = 0; done < size; done += kPageSize) {
    std::string& page = inode_->pages[offset + done];
    page = bytes.view().substr(std::min(done, bytes.size()), kPageSize);
    page.resize(kPageSize);
  }
  // A short read shows where the file ends.
  const std::uint64_t end = offset + bytes.size();
  if (bytes.size() < size && end < inode_->status.size && inode_->version <= asked)
    calls_.kernel_.set_size(*inode_, end);
}

Task<> Descriptor::write(std::uint64_t offset, std::string bytes) {
  const Semaphore::Held held = co_await inode_->lock.take(kExclusive);
  const Semaphore::Held busy = co_await inode_->page_lock.take(kExclusive);
  const std::uint64_t end = offset + bytes.size(), drops = inode_->page_drops;
  std::map<std::uint64_t, std::string> written;  // they return to the cache only if the write succeeds
  for (std::uint64_t start = offset - offset % kPageSize; start < end; start += kPageSize) {
    const std::uint64_t from = std::max(start, offset), size = std::min(start + kPageSize, end) - from;
    if (auto page = inode_->pages.extract(start)) written.insert(std::move(page));
    if (size == kPageSize || written.contains(start))
      written[start].replace(from - start, size, bytes, from - offset, size);
  }
  co_await calls_.volume_.write(handle_, offset, std::move(bytes));
  if (inode_->page_drops == drops) inode_->pages.merge(written);
  calls_.kernel_.set_size(*inode_, std::max(inode_->status.size, end));
  inode_->until = {};
}

Task<OpenFile> Descriptor::reopen() {
  const mount::ThreadId thread = ++calls_.last_thread_;
  Result<mount::Opened> tried = co_await calls_.volume_.open(inode_->node(), true, thread).outcome();
  if (!tried && tried.error().code == Code::stale_version)
    tried = co_await calls_.volume_.open(inode_->node(), true, thread).outcome();
  const mount::Opened opened = co_await std::move(tried);
  if (!opened.keep_pages) inode_->drop_pages();
  co_return std::make_unique<Descriptor>(calls_, inode_, opened.handle);
}

Task<> Descriptor::append(std::string bytes) {
  const Semaphore::Held held = co_await inode_->lock.take(kExclusive);
  const std::uint64_t end = inode_->status.size + bytes.size();
  co_await calls_.volume_.append(handle_, std::move(bytes));
  calls_.kernel_.set_size(*inode_, std::max(inode_->status.size, end));
  inode_->until = {};
}

Task<> Descriptor::truncate(std::uint64_t size) { return calls_.change_inode(inode_, {.size = size}); }

Task<> Descriptor::allocate(std::uint64_t size) {
  const Semaphore::Held held = co_await inode_->lock.take(kExclusive);
  co_await calls_.volume_.allocate(handle_, size);
  calls_.kernel_.set_size(*inode_, std::max(inode_->status.size, size));
  inode_->until = {};
}

Task<> Descriptor::sync() {
  const Semaphore::Held held = co_await inode_->lock.take(kExclusive);
  co_await calls_.volume_.sync(handle_, false);
}

Task<> Descriptor::lock(mount::LockRequest request) {
  request.owner = handle_;
  return calls_.volume_.lock(handle_, request);
}

Task<> Descriptor::close() {
  Result<> flushed;
  if (!S_ISDIR(inode_->status.mode)) flushed = co_await calls_.volume_.flush(handle_, handle_).outcome();
  calls_.volume_.release(std::exchange(handle_, 0));
  co_await std::move(flushed);
}

}  // namespace gfs::sim::mounts
