#include "client_cli/client/whole/checked_file.h"

#include "base/mutant.h"
#include "base/probe.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/io/open_file.h"

namespace gfs::client {
namespace {

using Hold = VersionReader::Hold;

constexpr std::uint64_t kReadAtOnce = 16 << 20;

OpenFile& opened(File& file) { return static_cast<OpenFile&>(file); }

Hold hold_after(std::uint64_t read_to, const File& file) { return read_to < file.size() ? Hold::renew : Hold::end; }

}  // namespace

Task<std::shared_ptr<CheckedFile>> CheckedFile::open(Filesystem& filesystem, std::string path, Accept accept) {
  Admin::Parts& parts = filesystem.parts();
  Executor& executor = filesystem.executor();
  const Instant until = executor.now() + kWaitForClose;
  for (Duration pause = 1ms;; pause = std::min<Duration>(2 * pause, 250ms)) {
    FileInfo info = co_await parts.find_file(path, parts.context.deadline(), MasterClient::AnswerFrom::any);
    auto checked = std::make_shared<CheckedFile>(filesystem, info.path, accept);
    const bool is_last_try = executor.now() >= until;
    Result<> found = co_await checked->find(std::move(info), is_last_try).outcome();
    if (found) co_return parts.handles.give(std::move(checked));
    // With not_found, it has been replaced between the two requests.
    const bool may_pass = found.error().code == Code::conflict || found.error().code == Code::not_found;
    if (!may_pass || is_last_try) co_await fail(std::move(found));
    checked.reset();
    co_await executor.sleep(pause);
  }
}

// The version is taken before the size and the layouts, so that confirm() covers them, too.
Task<> CheckedFile::find(FileInfo info, bool is_last_try) {
  Admin::Parts& parts = filesystem_.parts();
  if (parts.context.master.on_shadow()) master_ = Master::replaced_by_shadow;
  if (master_ == Master::answers) co_await unless_stale_ok(version_.open_described(info));
  if (master_ == Master::answers) {
    latest_ = version_.found();
    co_await admit(info.path, is_last_try);
    file_ = version_.file();
    if (parts.may_be_longer(file_->info())) co_await opened(*file_).measure(latest_.record.chunks);
    co_return;
  }
  file_ = co_await filesystem_.open(info.path, Filesystem::Open::read);
  latest_.record.size = file_->size();
  latest_.record.chunks = file_->info().packed ? 0 : file_->info().chunks;
  latest_.record.appends = file_->info().appends;
  latest_.writes.being_written = file_->info().incomplete && !file_->info().appends;
  co_await admit(info.path, is_last_try);
}

Result<> CheckedFile::admit(std::string_view path, bool is_last_try) {
  first_state_ = check_state(latest_, accept_, path);
  return accept_ == Accept::printed && is_last_try ? Result<>() : first_state_;
}

Task<bool> CheckedFile::has_more() {
  if (!doubts_end()) co_return false;
  co_await opened(*file_).measure(latest_.record.chunks);
  if (accept_ != Accept::any) co_await check_end();
  co_return !doubts_end();
}

Result<> CheckedFile::check_end() const {
  if (!doubts_end()) return {};
  PROBE("a reader was told that the end of a file is in doubt");
  return fail(unknown_end_error(file_->info().path, has_lost_end(*file_)));
}

bool CheckedFile::doubts_end() const {
  return file_->in_doubt() && may_have_unsynced_end(latest_) && !MUTANT("synced_part_is_whole");
}

Task<Bytes> CheckedFile::next() {
  do {
    Bytes piece = co_await file_->next();
    if (!piece.empty()) co_return piece;
  } while (co_await has_more());
  co_await confirm();
  co_return Bytes();
}

Task<> CheckedFile::confirm() {
  co_await Result<>(first_state_);
  const Result<> looked = co_await look(Hold::end).outcome();
  if (!looked && accept_ == Accept::any) has_changed_ = true;
  if (accept_ != Accept::any) co_await Result<>(looked);
}

std::string CheckedFile::warning() const {
  if (doubts_end()) return "was read only up to its last sync; any later writes are unreachable or lost";
  if (master_ == Master::silent) return "may have changed while it was read; the master does not answer";
  const bus::MountLook::Reply& first = master_ == Master::answers ? version_.found() : latest_;
  // A mount announces a close a moment later.
  const bool has_closed = !latest_.writes.being_written && latest_.record.size == file_->size();
  const bool was_growing = first.writes.being_written && !first.record.appends && !has_closed;
  if (has_changed_ || first.writes.rewritten) return "was being written while it was read, and may mix versions";
  return was_growing ? "was being written while it was read, and may be incomplete" : "";
}

Task<Bytes> CheckedFile::read(std::uint64_t offset, std::uint64_t size) {
  if (size == 0) {
    if (accept_ != Accept::any && offset >= file_->size()) co_await check_end();
    co_return Bytes();
  }
  if (accept_ == Accept::any) {
    co_await refresh();
    co_return co_await read_known(offset, size);
  }
  Bytes bytes = co_await read_known(offset, size);
  const std::uint64_t end = offset + bytes.size();
  Result<> looked;
  if (!MUTANT("open_file_skips_version")) looked = co_await look(hold_after(end, *file_)).outcome();
  // The previous read has ended the hold, and a file that is gone cannot grow.
  if (!looked && looked.error().code == Code::not_found && offset >= file_->size()) co_return bytes;
  co_await std::move(looked);
  if (bytes.size() == size) co_return bytes;
  co_await measure();
  if (end >= file_->size()) {
    if (bytes.empty()) co_await check_end();
    co_return bytes;
  }
  Bytes more = co_await read_known(end, size - bytes.size());
  co_await look(hold_after(end + more.size(), *file_));
  if (bytes.empty()) co_return more;
  co_return Bytes::of(bytes.str().append(more.view()));
}

Task<Bytes> CheckedFile::read_known(std::uint64_t offset, std::uint64_t size) {
  size = std::min(size, file_->size() - std::min(offset, file_->size()));
  if (size <= kReadAtOnce) co_return co_await file_->read(offset, size);
  std::string all;
  all.reserve(size);
  while (all.size() < size) {
    const Bytes piece = co_await file_->read(offset + all.size(), std::min(kReadAtOnce, size - all.size()));
    if (piece.empty()) break;
    all += piece.view();
  }
  co_return Bytes::of(std::move(all));
}

Task<> CheckedFile::refresh() {
  const bus::MountLook::Reply before = latest_;
  co_await look(Hold::renew);
  if (has_same_version(latest_, before)) co_return co_await measure();
  co_await opened(*file_).start_over(latest_.record.chunks);
}

Task<std::uint64_t> CheckedFile::size() {
  Result<> refreshed = co_await refresh().outcome();
  // A read to the end has ended the hold, and a file that is gone cannot grow.
  if (!refreshed && refreshed.error().code != Code::not_found) co_await fail(std::move(refreshed));
  if (accept_ != Accept::any) co_await check_end();
  co_return file_->size();
}

Task<> CheckedFile::measure() {
  if (may_have_unsynced_end(latest_) || latest_.record.size > file_->size())
    co_await opened(*file_).measure(latest_.record.chunks);
}

Task<> CheckedFile::look(Hold hold) {
  if (master_ != Master::answers) co_return;
  const auto ask = [this, hold]() -> Task<> {
    Task<bus::MountLook::Reply> asking =
        accept_ == Accept::any ? version_.look_again(hold) : version_.confirm_now(hold);
    bus::MountLook::Reply now = co_await std::move(asking);
    has_changed_ = has_changed_ || !has_same_version(now, version_.found());
    if (now.stamp >= latest_.stamp) latest_ = std::move(now);
  };
  co_await unless_stale_ok(ask());
}

Task<> CheckedFile::unless_stale_ok(Task<> request) {
  const Context& context = filesystem_.parts().context;
  if (!context.settings.stale_ok) co_return co_await std::move(request);
  const Instant deadline = context.executor.now() + context.settings.call_deadline;
  Result<> answered =
      co_await with_deadline(context.executor, deadline, "check the version", std::move(request)).outcome();
  if (answered || !is_temporary(answered.error().code)) co_return co_await std::move(answered);
  master_ = Master::silent;
}

Task<> notice_growth(std::shared_ptr<File> file) {
  const FileInfo now = co_await opened(*file).stat();
  co_await opened(*file).measure(now.chunks);
}

}  // namespace gfs::client
