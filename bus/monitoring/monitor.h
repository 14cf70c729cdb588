// Monitor: what makes a daemon's process visible, whatever its role: log level, traces, stalls of the loop, HTTP and the
// texts of a report. It also lets the pools shrink when the load has gone.
//
// Owned by main(), which makes it before the node and lets it show() the node once that runs. The loop's thread.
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
  // `role`: master, chunkserver, shadow. `settings` were checked.
  Monitor(EventLoop& loop, const std::string& role, const Address& address, const MonitorSettings& settings);

  void add_pool(std::shared_ptr<BufferPool> pool) { pools_.push_back(std::move(pool)); }
  // The result serves HTTP, and goes before the node and the keys. The errors of HttpService::start().
  Result<std::unique_ptr<HttpService>> show(HttpService::Node node, Keyring& keys, HttpService::Settings at);
  // For the node's settings: answers AskReport.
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
  std::array<Duration, 7> stalls_{};  // the longest of each round of tidy(), the present one first
  TaskGroup group_;
};

}  // namespace gfs::bus
