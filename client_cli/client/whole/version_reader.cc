#include "client_cli/client/whole/version_reader.h"

#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/io/open_file.h"

namespace gfs::client {
namespace {

Error changed(std::string_view path) {
  return {.code = Code::conflict,
          .message = fmt::format("{} changed while it was being read", path),
          .advice = "read it again when nothing writes to it, or read it from a snapshot"};
}

// If this fails, the hold lapses.
Task<> release_hold(Context* context, InodeId inode, std::uint64_t reader) {
  bus::MountLook ask{.inode = inode};
  ask.reader = reader;
  const Instant deadline = context->executor.now() + context->settings.call_deadline;
  (void)co_await context->master.ask(std::move(ask), "end a read", deadline, MasterClient::AnswerFrom::master);
}

}  // namespace

VersionReader::VersionReader(Filesystem& filesystem, std::string path)
    : filesystem_(filesystem),
      context_(filesystem.parts().context),
      releases_(filesystem.parts().hold_releases),
      path_(std::move(path)) {}

VersionReader::~VersionReader() {
  holding_.cancel();
  const std::shared_ptr<TaskGroup> releases = releases_.lock();
  if (is_held_ && releases) releases->spawn(release_hold(&context_, found_.record.inode, id_));
}

Task<> wait_for_released_holds(Filesystem& filesystem) { return filesystem.parts().hold_releases->idle(); }

Task<> VersionReader::open(bus::MountLook ask, Use use) {
  if (use == Use::following) co_return co_await open_now(std::move(ask), use);
  Executor& executor = filesystem_.executor();
  const Instant until = executor.now() + kWaitForClose;
  for (Duration pause = 10ms;; pause = std::min<Duration>(2 * pause, 250ms)) {
    co_await open_now(ask, use);
    const bus::WriteState& writes = found_.writes;
    const bool may_close = writes.rewritten || (writes.being_written && writes.open_ms < to_ms(kWaitForClose));
    if (!may_close || executor.now() >= until) break;
    co_await executor.sleep(pause);
  }
  if (const Result<> usable = check_state(found_, Accept::growing, path_); !usable)
    co_await fail(Code::unavailable, "{}", usable.error().message);
}

Task<> VersionReader::open_now(bus::MountLook ask, Use use) { return find(std::move(ask), use, {.path = path_}); }

// The layout of a small file comes with the reply, which saves a request.
Task<> VersionReader::open_described(FileInfo info) {
  bus::MountLook ask{.inode = info.inode, .wants = info.packed ? bus::MountLook::kLayout : 0};
  return find(std::move(ask), Use::content, std::move(info));
}

Task<> VersionReader::find(bus::MountLook ask, Use use, FileInfo info) {
  Admin::Parts& parts = filesystem_.parts();
  holding_.cancel();
  if (use != Use::attributes && id_ == 0) id_ = parts.context.random.next() | 1;
  if (use != Use::attributes) ask.wants |= bus::MountLook::kHold | bus::MountLook::kGaps;
  found_ = co_await look(std::move(ask));
  is_held_ = use != Use::attributes && found_.writes.known;
  if (use == Use::attributes) co_return;
  co_await complete_gaps(&parts.context, &found_);
  const bus::InodeRecord& record = found_.record;
  LayoutCache& layouts = parts.context.layouts;
  layouts.drop_file(record.inode);
  for (const bus::ChunkLayout& layout : std::exchange(found_.layout, {}))
    layouts.put(record.inode, layout, LayoutCache::Use::read, layouts.question(), parts.context.executor.now());
  FileMap map = map_of(filesystem_.chunk_size(), found_);
  info.inode = record.inode;
  info.size = record.size;
  info.gaps = map.stored_size(record.size) - record.size;
  info.begin = begin();
  info.expired_gaps = found_.expired_gaps;
  info.chunks = record.chunks;
  info.packed = record.chunks == 1 && record.pack.value != 0;
  info.appends = record.appends;
  info.incomplete = found_.writes.being_written && (info.incomplete || !record.appends);
  info.mtime_ms = record.attributes.mtime_ms;
  info.mtime_ns = record.attributes.mtime_ns;
  file_ = std::make_shared<OpenFile>(parts.context, parts.reader, parts.writer, std::move(info), OpenFile::For::reading,
                                     ChunkReader::End(), std::move(map));
  if (is_held_) holding_.spawn(renew_hold());
}

Task<std::uint64_t> VersionReader::include_unsynced() {
  if (!may_have_unsynced_end(found_)) co_return found_.record.size;
  Admin::Parts& parts = filesystem_.parts();
  const ChunkReader::End end = co_await parts.reader.find_end(found_.record.inode, path_, found_.record.chunks,
                                                              ChunkReader::For::reading, parts.context.deadline());
  if (end.in_doubt) co_await fail(unknown_end_error(path_, end.lost));
  if (end.offset() <= found_.record.size) co_return found_.record.size;
  if (file_) co_await static_cast<OpenFile&>(*file_).adopt(end);
  co_return end.offset();
}

Task<Bytes> VersionReader::read(std::uint64_t offset, std::uint64_t size) {
  Bytes bytes = co_await file_->read(offset, size);
  if (bytes.size() != size) co_await fail(Code::conflict, "{} was truncated while it was being read", path_);
  co_return bytes;
}

Task<> VersionReader::confirm() {
  Result<bus::MountLook::Reply> now = co_await confirm_now(Hold::end).outcome();
  if (!now && now.error().code == Code::not_found) co_await fail(changed(path_));
  (void)co_await std::move(now);
}

Task<bus::MountLook::Reply> VersionReader::look_again(Hold hold) {
  is_held_ = hold == Hold::renew;
  if (!is_held_) holding_.cancel();
  return look({.inode = found_.record.inode, .wants = hold == Hold::renew ? bus::MountLook::kHold : 0});
}

Task<bus::MountLook::Reply> VersionReader::confirm_now(Hold hold) {
  bus::MountLook::Reply now = co_await look_again(hold);
  if (!has_same_version(now, found_)) co_await fail(changed(path_));
  co_return now;
}

Task<> VersionReader::read_all(Sink sink) {
  constexpr std::uint64_t kReadAtOnce = 4 << 20;
  for (std::uint64_t at = begin(); at < found_.record.size; at += kReadAtOnce)
    co_await sink(co_await read(at, std::min(kReadAtOnce, found_.record.size - at)));
  co_await confirm();
}

Task<bus::MountLook::Reply> VersionReader::look(bus::MountLook ask) {
  ask.wants |= bus::MountLook::kWriteState;
  ask.reader = id_;
  return context_.master.ask(std::move(ask), "stat " + path_, context_.deadline(), MasterClient::AnswerFrom::master);
}

Task<> VersionReader::renew_hold() {
  while (true) {
    co_await filesystem_.executor().sleep(std::chrono::milliseconds(bus::MountLook::kReadMs / 4));
    (void)co_await look_again(Hold::renew).outcome();
  }
}

}  // namespace gfs::client
