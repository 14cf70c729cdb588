#include "bus/monitoring/monitor.h"

#include <sys/utsname.h>

#include <thread>

#include "base/log.h"
#include "base/log_file.h"
#include "base/monitoring/sheet_text.h"
#include "base/runtime/memory.h"
#include "base/trace/exporter.h"
#include "base/units.h"
#include "bus/host_address.h"
#include "bus/monitoring/node_metrics.h"

namespace gfs::bus {

namespace {

constexpr Duration kTidyEvery = 10s;
// With less work than this in a round, the daemon is idle, and can release memory without needing it again soon.
constexpr Duration kIdleWork = 100ms;

std::string describe_system(WallMs since, WallMs now) {
  utsname system{};
  (void)::uname(&system);
  return fmt::format("version {}\nhost {}\nsystem {} {} {}\ncores {}\nmemory {}\nstarted {}\nnow {}\nlog level {}\n",
                     GFS_VERSION, system.nodename, system.sysname, system.release, system.machine,
                     std::thread::hardware_concurrency(), format_size(memory_limit()), format_wall(since),
                     format_wall(now), log::name_of(log::level()));
}

// Replaces a wildcard with the host name, so that spans from different machines can be distinguished.
trace::Origin origin_of(const std::string& role, const Address& address) {
  utsname system{};
  (void)::uname(&system);
  return {"gfs-" + role, is_wildcard(address) ? with_host(address, system.nodename) : address};
}

}  // namespace

Monitor::Monitor(EventLoop& loop, const std::string& role, const Address& address, const MonitorSettings& settings)
    : loop_(loop),
      role_(role),
      shown_settings_(settings.shown),
      since_(loop.wall_now()),
      tracer_(loop, Random::seed_from_machine(), origin_of(role, address), settings.trace,
              trace::make_exporter(settings.trace.to, origin_of(role, address))) {
  log::set_level(log::parse_level(settings.log_level).value_or(log::Level::info));
  log::keep_recent();
  loop.on_stall([](Duration took, const std::string& what) {
    log::write_limited(log::Level::warn, "loop_stalled", {{"ms", to_ms(took)}, {"by", what}});
  });
}

Result<std::unique_ptr<HttpService>> Monitor::show(HttpService::Node node, Keyring& keys, HttpService::Settings at) {
  group_.spawn(tidy());
  node_ = node;
  node.observe = [this](Sheet& sheet) { return observe(sheet); };
  auto http = std::make_unique<HttpService>(loop_, keys, std::move(node));
  Result<> started = http->start(std::move(at));
  if (!started) return fail(std::move(started));
  return http;
}

std::function<Task<std::string>(std::string)> Monitor::reporter() {
  return [this](std::string part) { return report(std::move(part)); };
}

Task<std::string> Monitor::report(std::string part) {
  if (part == "system") co_return describe_system(since_, loop_.wall_now());
  if (part == "settings") co_return shown_settings_;
  if (part == "log") co_return log::recent();
  if (!node_.status) co_await fail(Code::unavailable, "this {} is still starting", role_);
  if (part == "status") co_return co_await node_.status() + "\n";
  if (part != "metrics") co_await fail(Code::invalid_argument, "a report has no part '{}'", part.substr(0, 64));
  Sheet sheet;
  co_await observe(sheet);
  co_return text_of(sheet);
}

Task<> Monitor::observe(Sheet& sheet) {
  add_process(sheet, role_, since_, loop_);
  sheet.gauge("gfs_event_loop_longest_stall_seconds", "Of the last minute.", longest_stall());
  const trace::Counts spans = tracer_.counts();
  sheet.counters("gfs_trace_spans_total", "Spans that were to be exported.", "result",
                 {{"exported", spans.exported}, {"dropped", spans.dropped}});
  add_buffers(sheet, pools_);
  if (role_ != "chunkserver")
    sheet.gauge("gfs_master_memory_limit_bytes", "Of the machine, or of the control group.", memory_limit());
  return node_.observe(sheet);
}

Duration Monitor::longest_stall() {
  stalls_.front() = std::max(stalls_.front(), loop_.take_longest_stall());
  return std::ranges::max(stalls_);
}

Task<> Monitor::tidy() {
  for (bool first = true;; first = false) {
    const Duration worked = loop_.stalls().turns.sum();
    co_await loop_.sleep(kTidyEvery);
    (void)longest_stall();
    std::shift_right(stalls_.begin(), stalls_.end(), 1);
    stalls_.front() = {};
    tracer_.expire();
    for (const std::shared_ptr<BufferPool>& pool : pools_) pool->shrink();
    if (loop_.stalls().turns.sum() - worked < kIdleWork) release_free_memory();
    if (first) release_start_pages();
  }
}

}  // namespace gfs::bus
