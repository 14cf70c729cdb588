#include "client_cli/mount/fuse/pending_requests.h"

#include <cerrno>
#include <cstring>
#include <vector>

#include "base/log.h"
#include "base/units.h"
#include "client_cli/mount/fuse/caller.h"

namespace gfs::mount::fuse {

namespace {

constexpr Duration kTick = 1s;
constexpr Duration kHiddenCallerWait = 10s;  // longer than a failover

}  // namespace

PendingRequests::PendingRequests(Executor& executor, Volume& volume, std::optional<Duration> timeout)
    : executor_(executor), volume_(volume), counters_(volume.counters()), timeout_(timeout) {}

PendingRequests::~PendingRequests() { executor_.cancel(ticker_); }

void PendingRequests::run(const KernelRequest& request, Task<> task) {
  run(request, std::move(task), [](fuse_req_t handle) { fuse_reply_err(handle, 0); });
}

void PendingRequests::refuse_all() {
  refusing_ = true;
  volume_.note_stopping();
  while (!waiting_.empty()) cancel(waiting_.begin()->first, ENOTCONN);
}

bool PendingRequests::admit(std::uint64_t id, const KernelRequest& request) {
  if (refusing_) {
    fuse_reply_err(request.handle, ENOTCONN);
    return false;
  }
  waiting_.emplace_hint(waiting_.end(), id, Waiting{request, executor_.now()});
  if (ticker_ == 0) start_ticker();
  if (request.waits_for_lock) {
    const auto interrupted = [](fuse_req_t handle, void* self) {
      static_cast<PendingRequests*>(self)->on_interrupt(handle);
    };
    fuse_req_interrupt_func(request.handle, interrupted, this);
  }
  return true;
}

KernelRequest PendingRequests::take(std::uint64_t id) { return waiting_.extract(id).mapped().request; }

void PendingRequests::reply_error(const KernelRequest& request, const Error& error) {
  const int number = errno_of(error, request.call);
  // In other calls, ESTALE only makes the kernel look the name up again.
  const bool lost_file = number == ESTALE && (request.call == Call::data || request.call == Call::range);
  if (number == EIO || number == ENOSPC || number == EDQUOT || lost_file) log_failure(request, number, error.text());
  fuse_reply_err(request.handle, number);
}

void PendingRequests::log_failure(const KernelRequest& request, int number, const std::string& cause) {
  ++counters_.errors;
  log::write_limited(log::Level::error, "mount_call_failed",
                     {{"call", request.operation},
                      {"path", volume_.describe(request.node)},
                      {"errno", strerrorname_np(number)},
                      {"why", cause}});
}

void PendingRequests::cancel(std::uint64_t id, int number) {
  if (!waiting_.contains(id)) return;
  const KernelRequest request = take(id);
  tasks_.cancel(id);
  fuse_reply_err(request.handle, number);
}

// libfuse holds the request's mutex during this call, so the reply must come later.
void PendingRequests::on_interrupt(fuse_req_t handle) {
  for (const auto& [id, waiting] : waiting_) {
    if (waiting.request.handle == handle) executor_.post([this, id] { cancel(id, EINTR); });
  }
}

void PendingRequests::start_ticker() {
  ticker_ = executor_.after(kTick, [this] { tick(); });
}

void PendingRequests::tick() {
  const Instant now = executor_.now();
  std::vector<std::pair<std::uint64_t, int>> ended;  // cancelling one call may complete others
  for (const auto& [id, waiting] : waiting_) {
    if (now - waiting.since < kTick) break;
    const CallerState caller = state_of_caller(fuse_req_ctx(waiting.request.handle)->pid);
    if (caller == CallerState::dying) {
      ended.emplace_back(id, EINTR);
    } else if (caller == CallerState::hidden && now - waiting.since >= kHiddenCallerWait && volume_.is_cut_off() &&
               fuse_req_interrupted(waiting.request.handle) != 0) {
      // Not EINTR: a caller that survives would repeat a change that may have happened, or ignore a failed close().
      log_failure(waiting.request, EIO,
                  "the cluster is unreachable, and a signal has reached a program that this mount cannot see; run the "
                  "mount in the PID namespace of its programs");
      ended.emplace_back(id, EIO);
    } else if (timeout_ && now - waiting.since >= *timeout_ && !waiting.request.waits_for_lock) {
      const std::string trouble = volume_.trouble();
      log_failure(
          waiting.request, EIO,
          fmt::format("no result within {}{}{}", format_duration(*timeout_), trouble.empty() ? "" : ": ", trouble));
      ended.emplace_back(id, EIO);
    }
  }
  for (const auto& [id, number] : ended) cancel(id, number);
  ticker_ = 0;
  if (!waiting_.empty()) start_ticker();
}

}  // namespace gfs::mount::fuse
