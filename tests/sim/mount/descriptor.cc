#include <sys/stat.h>

#include "tests/sim/mount/system_calls.h"

namespace gfs::sim::mounts {

namespace {

constexpr std::uint64_t kReadAhead = 128 << 10;

class LockedPages {
 public:
  LockedPages(CachedInode& inode, std::uint64_t offset, std::uint64_t size)
      : inode_(inode), begin_(offset), end_(offset + size) {
    for (std::uint64_t page = begin_; page < end_; page += kPageSize) inode_.reading.insert(page);
  }
  LockedPages(const LockedPages&) = delete;
  LockedPages& operator=(const LockedPages&) = delete;
  ~LockedPages() {
    inode_.reading.erase(inode_.reading.lower_bound(begin_), inode_.reading.lower_bound(end_));
    inode_.read_ended.tell();
  }

 private:
  CachedInode& inode_;
  const std::uint64_t begin_, end_;
};

}  // namespace

Descriptor::Descriptor(SystemCalls& calls, InodeRef inode, mount::HandleId handle, mount::ThreadId thread)
    : calls_(calls), inode_(std::move(inode)), thread_(thread), handle_(handle) {}

Descriptor::~Descriptor() {
  if (handle_ != 0) calls_.closing_.spawn(calls_.close_abandoned(inode_, handle_));
}

Task<mount::Status> Descriptor::status() { return calls_.refresh(inode_, thread_); }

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

// After a failed read-ahead, the kernel reads the page that is needed.
Task<> Descriptor::read_pages(std::uint64_t offset) {
  if (inode_->reading.contains(offset)) co_return co_await inode_->read_ended.wait();
  const auto is_missing = [this](std::uint64_t page) {
    return page < inode_->status.size && !inode_->pages.contains(page) && !inode_->reading.contains(page);
  };
  std::uint64_t size = kPageSize;
  while (size < kReadAhead && is_missing(offset + size)) size += kPageSize;
  const Result<> ahead = co_await fill_pages(offset, size).outcome();
  if (!ahead && is_missing(offset)) co_await fill_pages(offset, kPageSize);
}

Task<> Descriptor::fill_pages(std::uint64_t offset, std::uint64_t size) {
  const LockedPages locked(*inode_, offset, size);
  const Semaphore::Held busy = co_await inode_->page_lock.take(kShared);
  const std::uint64_t asked = calls_.kernel_.version(), drops = inode_->page_drops;
  const std::uint64_t invalidations = inode_->invalidations;
  const Bytes bytes = co_await volume().read(handle_, offset, size, thread_);
  for (std::uint64_t done = 0; done < size && inode_->page_drops == drops; done += kPageSize) {
    std::string& page = inode_->pages[offset + done];
    page = bytes.view().substr(std::min(done, bytes.size()), kPageSize);
    page.resize(kPageSize);
  }
  // A short read shows where the file ends. Linux applies it while the pages are locked, before anything can drop them.
  const std::uint64_t end = offset + bytes.size();
  const bool overtaken = inode_->version > asked || inode_->invalidations != invalidations;
  if (bytes.size() < size && end < inode_->status.size && !overtaken) calls_.kernel_.set_size(*inode_, end);
}

mount::Volume& Descriptor::volume() {
  calls_.volume_.note_request(thread_);
  return calls_.volume_;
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
  co_await volume().write(handle_, offset, std::move(bytes), {.thread = thread_});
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
  co_return std::make_unique<Descriptor>(calls_, inode_, opened.handle, thread);
}

Task<> Descriptor::append(std::string bytes) {
  const Semaphore::Held held = co_await inode_->lock.take(kExclusive);
  const std::uint64_t end = inode_->status.size + bytes.size();
  co_await volume().write(handle_, inode_->status.size, std::move(bytes),
                          {.appends = true, .direct = true, .thread = thread_});
  calls_.kernel_.set_size(*inode_, std::max(inode_->status.size, end));
  inode_->until = {};
}

Task<> Descriptor::truncate(std::uint64_t size) { return calls_.change_inode(inode_, {.size = size}, thread_); }

Task<> Descriptor::allocate(std::uint64_t size) {
  const Semaphore::Held held = co_await inode_->lock.take(kExclusive);
  co_await volume().allocate(handle_, size);
  calls_.kernel_.set_size(*inode_, std::max(inode_->status.size, size));
  inode_->until = {};
}

void Descriptor::drop_pages(std::uint64_t offset, std::uint64_t size) {
  auto& pages = inode_->pages;
  pages.erase(pages.lower_bound(offset - offset % kPageSize), pages.lower_bound(offset + size));
  inode_->until = {};
}

Task<> Descriptor::punch(std::uint64_t offset, std::uint64_t size, bool extends) {
  const Semaphore::Held held = co_await inode_->lock.take(kExclusive);
  const Semaphore::Held busy = co_await inode_->page_lock.take(kExclusive);
  co_await (extends ? volume().zero(handle_, offset, size, thread_) : volume().punch(handle_, offset, size, thread_));
  if (extends) calls_.kernel_.set_size(*inode_, std::max(inode_->status.size, offset + size));
  drop_pages(offset, size);
}

Task<std::uint64_t> Descriptor::copy_from(Descriptor* source, std::uint64_t source_offset, std::uint64_t offset,
                                          std::uint64_t size) {
  size = std::min(size, source->inode_->status.size - std::min(source->inode_->status.size, source_offset));
  if (size == 0) co_return 0;
  Semaphore::Held held = co_await inode_->lock.take(kExclusive);
  const mount::RangeCopy range{source->handle_, handle_, source_offset, offset, size, thread_};
  if (const std::uint64_t copied = co_await volume().copy(range); copied > 0) {
    calls_.kernel_.set_size(*inode_, std::max(inode_->status.size, offset + copied));
    drop_pages(offset, copied);
    co_return copied;
  }
  held.release();
  const std::string bytes = co_await source->read(source_offset, size);
  if (!bytes.empty()) co_await write(offset, bytes);
  co_return bytes.size();
}

Task<> Descriptor::sync() {
  const Semaphore::Held held = co_await inode_->lock.take(kExclusive);
  co_await volume().sync(handle_, false);
}

Task<> Descriptor::lock(mount::LockRequest request) {
  request.owner = handle_;
  return volume().lock(handle_, request);
}

Task<> Descriptor::close() {
  Result<> flushed;
  if (!S_ISDIR(inode_->status.mode)) flushed = co_await volume().flush(handle_, handle_).outcome();
  calls_.volume_.release(std::exchange(handle_, 0));
  co_await std::move(flushed);
}

}  // namespace gfs::sim::mounts
