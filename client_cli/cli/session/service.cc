#include "client_cli/cli/session/service.h"

#include <fcntl.h>
#include <unistd.h>

#include <utility>

#include "base/runtime/daemon.h"
#include "base/runtime/hangup.h"

namespace gfs::cli {

namespace {

// A terminal's programs may have inherited NOTIFY_SOCKET from the desktop, and must still end with the terminal.
bool has_controlling_terminal() {
  const int terminal = ::open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (terminal >= 0) ::close(terminal);
  return terminal >= 0;
}

}  // namespace

Service::Service(Session& session) : session_(session) {
  if (!is_supervised() || session_.in_shell()) return;
  if (!has_controlling_terminal()) reopen_log_on_hangup();  // the session's threads block the signal anyway
  // If there is no client, the command's first work reports why.
  (void)session_.run_to_end<void>([this](Filesystem& filesystem) { return begin_reports(filesystem); });
}

Service::~Service() {
  if (reporter_) (void)session_.run_to_end<void>([this](Filesystem&) { return end_reports(); });
}

void Service::ready() {
  if (!std::exchange(ready_, true)) notify_service_manager("READY=1");
}

Task<> Service::begin_reports(Filesystem& filesystem) {
  reporter_.emplace(static_cast<EventLoop&>(filesystem.executor()), ServiceReporter::Ready::after_grace);
  reporter_->follow([this, client = &filesystem] { return serving(*client); });
  co_return;
}

// A command that ends by itself may be one step of a service that continues.
Task<> Service::end_reports() {
  if (told_to_end()) reporter_->stop();
  reporter_.reset();
  notify_service_manager("STATUS=");  // a failed unit would keep showing the last one
  co_return;
}

Result<> Service::serving(const Filesystem& filesystem) const {
  if (filesystem.master_silent()) return fail(Code::unavailable, "no master answers");
  if (condition_) return condition_();
  return ready_ ? Result<>() : fail(Code::unavailable, "the cluster is not ready");
}

}  // namespace gfs::cli
