// Monitor: the monitoring that all daemons share: logging level, traces, event loop stalls, HTTP and diagnostic
// reports. It also shrinks the buffer pools when the daemon is idle.
//
// Owned by main(), which creates it before the node and calls show() once the node runs. Used on the loop's thread.
#pragma once

#include <array>
#include <memory>
#include <vector>

#include "base/disk/buffer_pool.h"
#include "base/runtime/event_loop.h"
#include "base/trace/tracer.h"
#include "bus/monitoring/http_service.h"
#include "bus/monitoring/monitor_settings.h"

namespace gfs::bus {

class Monitor {
 public:
  // `role` is master, chunkserver or shadow. `settings` must have been validated.
  Monitor(EventLoop& loop, const std::string& role, const Address& address, const MonitorSettings& settings);

  void add_pool(std::shared_ptr<BufferPool> pool) { pools_.push_back(std::move(pool)); }
  // Starts the HTTP service, which must be destroyed before the node and the keys. Fails like HttpService::start().
  Result<std::unique_ptr<HttpService>> show(HttpService::Node node, Keyring& keys, HttpService::Settings at);
  // Returns the handler of AskReport, for the node's settings.
  std::function<Task<std::string>(std::string part)> reporter();

 private:
  Task<std::string> report(std::string part);
  Task<> observe(Sheet& sheet);
  Task<> tidy();
  Duration longest_stall();

  // Set once.
  EventLoop& loop_;
  const std::string role_, shown_settings_;
  const WallMs since_;
  std::vector<std::shared_ptr<BufferPool>> pools_;
  HttpService::Node node_;

  // State.
  trace::Tracer tracer_;
  std::array<Duration, 7> stalls_{};  // the longest stall in each round of tidy(), newest first
  TaskGroup group_;
};

}  // namespace gfs::bus
