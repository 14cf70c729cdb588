// LibraryHost: runs a transfer for a call of libgfs. It prints nothing, and keeps the first failure for the result.
#pragma once

#include <atomic>
#include <optional>

#include "client_cli/c/core.h"
#include "client_cli/transfer/host.h"

namespace gfs::c {

class LibraryHost final : public transfer::Host {
 public:
  LibraryHost(Core core, const std::atomic<bool>& cancelled) : core_(std::move(core)), cancelled_(cancelled) {}

  void failed(std::string_view, const Error& error, std::string) override {
    if (!failure_ || error.code == Code::cancelled) failure_ = error;
  }
  // A warning comes with a failure, with a skipped file in the totals, or with a copy that GFS_INCOMPLETE has allowed.
  void warn(std::string_view) override {}
  std::unique_ptr<transfer::ProgressSink> begin_progress(const std::string&) override {
    return std::make_unique<transfer::ProgressSink>();
  }

  const std::optional<Error>& failure() const { return failure_; }
  // For work on local files.
  std::function<bool()> stop() const {
    return [this] { return cancelled_.load(); };
  }

 private:
  Result<> run_work(Work work, bool interruptible) override {
    if (!interruptible) return core_->run<void>(std::move(work));
    if (cancelled_) return fail(Code::cancelled, "the call was cancelled");
    return core_->run<void>([&](client::Filesystem& filesystem) {
      return transfer::first_of(work(filesystem), cancellation(filesystem.executor()));
    });
  }
  Task<> cancellation(Executor& executor) const {
    while (!cancelled_) co_await executor.sleep(50ms);
    co_await fail(Code::cancelled, "the call was cancelled");
  }

  const Core core_;
  const std::atomic<bool>& cancelled_;
  std::optional<Error> failure_;
};

}  // namespace gfs::c
