// Volume: the calls that change a range of a file without bringing its bytes, fallocate() and copy_file_range().
#include <algorithm>

#include "base/probe.h"
#include "client_cli/client/cluster/fragments.h"
#include "client_cli/mount/volume_parts.h"

namespace gfs::mount {

namespace {

constexpr std::uint64_t kCopiedAtOnce = 16 << 20;  // bytes of data; the kernel locks the target during a call

// The kernel drops its pages of the range only after a call that has succeeded. One that fails or is cancelled may still
// change the file, so this drops them once that work has ended.
class PageGuard {
 public:
  PageGuard(TaskGroup& group, std::shared_ptr<OpenFiles::Shared> shared) : group_(group), shared_(std::move(shared)) {}
  PageGuard(const PageGuard&) = delete;
  PageGuard& operator=(const PageGuard&) = delete;
  ~PageGuard() {
    if (shared_) group_.spawn(drop_pages(std::move(shared_)));
  }
  void succeeded() { shared_.reset(); }

 private:
  static Task<> drop_pages(std::shared_ptr<OpenFiles::Shared> shared) {
    (void)co_await shared->file.commit(File::Commit::data).outcome();
    shared->file.drop_kernel_pages();
  }

  TaskGroup& group_;
  std::shared_ptr<OpenFiles::Shared> shared_;
};

RangeCopy part_of(RangeCopy range, std::uint64_t begin, std::uint64_t end) {
  range.source_offset += begin;
  range.target_offset += begin;
  range.size = end - begin;
  return range;
}

bool is_plain(File& file) { return !file.view().record().appends && !file.wal_index().is_attached(); }

}  // namespace

Task<> Volume::punch(HandleId handle, std::uint64_t offset, std::uint64_t size, ThreadId thread) {
  OpenFiles::Handle* open = co_await parts_->files.handle(handle);
  OpenFiles::Shared& shared = *open->shared;
  co_await open->check();
  PageGuard pages(parts_->group, open->shared);
  co_await parts_->kernel.prepare_change(shared.node.id);
  shared.last_write = ++parts_->services.writes;
  open->note_write();
  // SQLite's WAL index has rules for its writes, and is small.
  if (shared.file.wal_index().is_attached() || !co_await shared.file.punch(offset, size)) {
    for (const std::uint64_t end = std::min(offset + size, shared.file.size()); offset < end;) {
      const std::uint64_t piece = std::min(end - offset, client::kFragmentMax);
      co_await write(handle, offset, std::string(piece, '\0'), {.thread = thread});
      offset += piece;
    }
    co_await shared.file.commit(File::Commit::data);
  }
  pages.succeeded();
  shared.node.note_hole();
}

Task<> Volume::zero(HandleId handle, std::uint64_t offset, std::uint64_t size, ThreadId thread) {
  const OpenFiles::Handle* open = co_await parts_->files.handle(handle);
  PageGuard pages(parts_->group, open->shared);
  co_await parts_->extend(open, offset + size);
  co_await punch(handle, offset, size, thread);
  pages.succeeded();
}

Task<std::uint64_t> Volume::copy(RangeCopy range) {
  OpenFiles::Handle* source = co_await parts_->files.handle(range.source);
  OpenFiles::Handle* target = co_await parts_->files.handle(range.target);
  File &from = source->shared->file, &to = target->shared->file;
  const std::uint64_t chunk_size = parts_->connection.chunk_size();
  if (from.size() <= std::min(chunk_size, client::kFragmentMax) || !is_plain(from) || !is_plain(to)) co_return 0;
  co_await target->check();
  co_await from.commit(File::Commit::data);
  co_await from.view().update();
  co_await from.view().measure();
  if (!is_plain(from) || range.source_offset >= from.view().size()) co_return 0;
  range.size = std::min(range.size, from.view().size() - range.source_offset);

  // The whole chunks of the range are [first, last), relative to its start.
  const std::uint64_t end = range.source_offset + range.size;
  const std::uint64_t first = (chunk_size - range.source_offset % chunk_size) % chunk_size;
  const std::uint64_t last = range.size - (end == from.view().size() ? 0 : std::min(end % chunk_size, range.size));
  const bool may_share = range.source_offset == range.target_offset && first < last && source->shared->writers == 0;
  if (may_share && first == 0) {
    co_await detached(parts_->group, OpenFiles::announce_if_closed(source->shared));
    PageGuard pages(parts_->group, target->shared);
    co_await parts_->kernel.prepare_change(target->shared->node.id);
    const bool is_shared = co_await to.share(from.view().inode(), range.source_offset, last);
    pages.succeeded();
    if (is_shared) {
      target->shared->last_write = ++parts_->services.writes;
      target->note_write();
      parts_->kernel.note_written(target->shared->node, range.target_offset + last);
      co_return last;
    }
  }
  if (may_share && first > 0) co_return co_await copy_extents(part_of(range, 0, first));
  if (co_await from.view().seek(range.source_offset, true, end) >= end) co_return 0;
  co_return co_await copy_extents(range);
}

Task<std::uint64_t> Volume::copy_extents(RangeCopy range) {
  PROBE("a mount copied a range by its extents");
  FileView& from = (co_await parts_->files.handle(range.source))->shared->file.view();
  const OpenFiles::Handle* target = co_await parts_->files.handle(range.target);
  File& to = target->shared->file;
  co_await to.measure();  // the holes must also replace the unsynced bytes of other clients
  PageGuard pages(parts_->group, target->shared);
  const auto seek = [&](std::uint64_t at, bool hole, std::uint64_t end) -> Task<std::uint64_t> {
    const std::uint64_t found = co_await from.seek(range.source_offset + at, hole, range.source_offset + end);
    co_return std::clamp(found, range.source_offset + at, range.source_offset + end) - range.source_offset;
  };
  std::uint64_t done = 0;
  for (std::uint64_t left = kCopiedAtOnce; done < range.size && left > 0;) {
    const std::uint64_t data = co_await seek(done, false, range.size);
    if (data > done && range.target_offset + done < to.size())
      co_await punch(range.target, range.target_offset + done, data - done, range.thread);
    const std::uint64_t hole = co_await seek(data, true, std::min(range.size, data + left));
    const std::uint64_t copied = co_await copy_bytes(part_of(range, data, hole));
    const bool has_ended = data + copied < hole || hole == done;  // the source was truncated meanwhile
    done = data + copied;
    left = has_ended ? 0 : left - copied;
  }
  if (done > 0) co_await parts_->extend(target, range.target_offset + done);
  pages.succeeded();
  co_return done;
}

Task<std::uint64_t> Volume::copy_bytes(RangeCopy range) {
  std::uint64_t done = 0;
  while (done < range.size) {
    const std::uint64_t size = std::min(range.size - done, client::kFragmentMax);
    const Bytes bytes = co_await read(range.source, range.source_offset + done, size, range.thread, true);
    if (bytes.empty()) break;
    co_await write(range.target, range.target_offset + done, bytes.str(), {.thread = range.thread});
    done += bytes.size();
  }
  co_return done;
}

}  // namespace gfs::mount
