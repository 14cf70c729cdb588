#include "client_cli/client/whole/version_watch.h"

#include "client_cli/client/filesystem_parts.h"

namespace gfs::client {

Task<> VersionWatch::begin() {
  if (filesystem_.parts().context.master.on_shadow()) co_return;
  const Result<> opened = co_await in_one_try(reader_.open_now({.inode = file_.info().inode})).outcome();
  watching_ = opened.has_value();
  unanswered_ = !opened && is_temporary(opened.error().code);
}

Task<std::string> VersionWatch::warning() {
  constexpr std::string_view kUnchecked = "may have changed while it was read; the master does not answer";
  if (unanswered_) co_return std::string(kUnchecked);
  if (!watching_) co_return std::string(file_.info().incomplete && !file_.info().appends ? kWasWritten : "");
  const Result<> same = co_await in_one_try(reader_.confirm()).outcome();
  if (!same && same.error().code != Code::conflict) co_return std::string(kUnchecked);
  co_await Result<>(same);
  const bus::MountLook::Reply& found = reader_.found();
  const bool is_whole = found.record.appends ? !is_being_rewritten(found.writes)
                                             : !found.writes.being_written && found.record.size == file_.size();
  co_return std::string(is_whole ? "" : kWasWritten);
}

Task<> VersionWatch::in_one_try(Task<> request) {
  const Context& context = filesystem_.parts().context;
  return with_deadline(context.executor, context.executor.now() + context.settings.call_deadline, "check the version",
                       std::move(request));
}

}  // namespace gfs::client
