#include "client_cli/client/whole/version_reader.h"

#include "base/mutant.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/io/open_file.h"

namespace gfs::client {
namespace {

constexpr Duration kWaitForClose = 2s;

bool still_has_version(const bus::MountLook::Reply& now, const bus::MountLook::Reply& then) {
  if (bus::epoch_of(now.stamp) != bus::epoch_of(then.stamp) || now.record.size < then.record.size) return false;
  return now.writes.revision == then.writes.revision || MUTANT("reader_ignores_revision");
}

}  // namespace

bool is_being_rewritten(const bus::WriteState& writes) {
  return writes.rewritten && writes.quiet_ms < to_ms(VersionReader::kQuietMax) &&
         writes.open_ms < to_ms(VersionReader::kOpenMax);
}

Task<> VersionReader::open(bus::MountLook ask, Use use) {
  Executor& executor = filesystem_.executor();
  const Instant until = executor.now() + kWaitForClose;
  for (Duration pause = 10ms;; pause = std::min<Duration>(2 * pause, 250ms)) {
    co_await open_now(ask, use);
    const bus::WriteState& writes = found_.writes;
    const bool may_close =
        is_being_rewritten(writes) || (writes.being_written && writes.open_ms < to_ms(kWaitForClose));
    if (!may_close || executor.now() >= until) break;
    co_await executor.sleep(pause);
  }
  if (is_being_rewritten(found_.writes) && !MUTANT("open_file_is_version"))
    co_await fail(Code::unavailable, "{} is being rewritten", path_);
}

Task<> VersionReader::open_now(bus::MountLook ask, Use use) {
  Admin::Parts& parts = filesystem_.parts();
  holding_.cancel();
  if (use == Use::content && id_ == 0) id_ = parts.context.random.next() | 1;
  if (use == Use::content) ask.wants |= bus::MountLook::kHold | bus::MountLook::kGaps;
  found_ = co_await look(std::move(ask));
  if (use != Use::content) co_return;
  map_ = FileMap(filesystem_.chunk_size(), found_.gaps, found_.begin, found_.expired_gaps);
  parts.context.layouts.drop_file(found_.record.inode);
  FileInfo info{.path = path_, .size = map_.stored_size(found_.record.size), .inode = found_.record.inode};
  file_ =
      std::make_shared<OpenFile>(parts.context, parts.reader, parts.writer, std::move(info), OpenFile::For::reading);
  if (found_.writes.known) holding_.spawn(renew_hold());
}

Task<std::uint64_t> VersionReader::include_unsynced() {
  std::shared_ptr<File> file = co_await filesystem_.open(path_, Filesystem::Open::read);
  const std::uint64_t size = map_.shown_size(file->size());
  if (size <= found_.record.size) co_return found_.record.size;
  // A further chunk may follow a gap that the map lacks.
  if (file->info().inode != found_.record.inode || file->size() > found_.record.chunks * filesystem_.chunk_size())
    co_await fail(Code::conflict, "{} changed while it was being read", path_);
  file_ = std::move(file);
  co_return size;
}

Task<Bytes> VersionReader::read(std::uint64_t offset, std::uint64_t size) {
  std::string joined;
  while (joined.size() < size) {
    const FileMap::Run run = map_.locate(offset + joined.size());
    const bool has_expired = run.offset < map_.begin();
    const std::uint64_t part =
        std::min(size - joined.size(), has_expired ? std::min(map_.begin() - run.offset, kFragmentMax) : run.size);
    Bytes bytes = has_expired ? zeros(part) : Bytes();
    if (!has_expired) bytes = co_await file_->read(run.offset, part);
    if (bytes.size() != part) co_await fail(Code::conflict, "{} was truncated while it was being read", path_);
    if (part == size) co_return bytes;
    joined += bytes.view();
  }
  co_return Bytes::of(std::move(joined));
}

Task<> VersionReader::confirm() {
  holding_.cancel();
  Result<bus::MountLook::Reply> now = co_await look({.inode = found_.record.inode}).outcome();
  if (!now && now.error().code != Code::not_found) co_await fail(Error(now.error()));
  if (!now || !still_has_version(*now, found_))
    co_await fail(Code::conflict, "{} changed while it was being read", path_);
}

Task<> VersionReader::read_all(Sink sink) {
  constexpr std::uint64_t kReadAtOnce = 4 << 20;
  for (std::uint64_t at = map_.shown_size(map_.begin()); at < found_.record.size; at += kReadAtOnce)
    co_await sink(co_await read(at, std::min(kReadAtOnce, found_.record.size - at)));
  co_await confirm();
}

Task<bus::MountLook::Reply> VersionReader::look(bus::MountLook ask) {
  Context& context = filesystem_.parts().context;
  ask.wants |= bus::MountLook::kWriteState;
  ask.reader = id_;
  return context.master.ask(std::move(ask), "stat " + path_, context.deadline(), MasterClient::AnswerFrom::master);
}

Task<> VersionReader::renew_hold() {
  while (true) {
    co_await filesystem_.executor().sleep(std::chrono::milliseconds(bus::MountLook::kReadMs / 4));
    (void)co_await look({.inode = found_.record.inode, .wants = bus::MountLook::kHold}).outcome();
  }
}

}  // namespace gfs::client
