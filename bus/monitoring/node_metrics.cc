#include "bus/monitoring/node_metrics.h"

#include <sys/resource.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "bus/zmq/keys/zap_door.h"

namespace gfs::bus {

namespace {

double seconds_of(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

// 0 if /proc is not there.
double resident_bytes() {
  std::ifstream file("/proc/self/statm");
  double total = 0, resident = 0;
  file >> total >> resident;
  return resident * static_cast<double>(::sysconf(_SC_PAGESIZE));
}

double open_files() {
  std::error_code unknown;
  double count = 0;
  for (std::filesystem::directory_iterator at("/proc/self/fd", unknown), end; !unknown && at != end;
       at.increment(unknown))
    ++count;
  return count;
}

// Each kind costs 27 series, so those of monitoring itself share theirs, and so do those within a group of masters.
std::string_view op_label(std::string_view kind) {
  if (kind == "master.meet") return "master.group";
  if (kind == "master.diagnose") return "master.status";
  if (kind == "master.copy_history" || kind == "master.view_page") return "master.overview";
  if (kind == "master.stat_inode") return "master.stat";
  if (kind == "master.list_gaps") return "master.locate_for_read";
  if (kind == "master.truncate_inode") return "master.truncate";
  if (kind == "server.await_growth") return "chunk.length";
  if (kind == "server.probe_ports") return "server.probe_address";
  return kind.starts_with("node.") ? "node" : kind;
}

void add_requests(Sheet& sheet, const Endpoint& endpoint) {
  std::map<std::string_view, LatenciesByEnd> by_op;
  for (const auto& [kind, served] : endpoint.served()) {
    LatenciesByEnd& sum = by_op[op_label(kind)];
    sum.ok += served.ok;
    sum.refused += served.refused;
    sum.failed += served.failed;
  }
  for (const auto& [op, times] : by_op) {
    sheet.requests("gfs_rpc_server_duration_seconds",
                   "How long requests took, by kind. refused: the fault is the sender's; failed: this node's.", times,
                   op);
  }
}

void add_frames(Sheet& sheet, const EndpointCounters& counters) {
  using enum MessageType;
  for (const auto& [type, name, socket] : {std::tuple{request, "request", "control"},
                                           {reply, "reply", "control"},
                                           {cast, "cast", "control"},
                                           {data, "data", "data"},
                                           {event, "event", "events"}}) {
    for (const auto& [dir, counts] : {std::pair{"in", &counters.received}, {"out", &counters.sent}}) {
      sheet.counter("gfs_bus_frames_total", "Messages by their type.", counts->at(std::to_underlying(type)),
                    {{"dir", dir}, {"socket", socket}, {"type", name}});
    }
  }
}

}  // namespace

void add_process(Sheet& sheet, std::string_view role, WallMs since, const EventLoop& loop) {
  sheet.gauge("gfs_build_info", "Always 1.", 1, {{"version", GFS_VERSION}, {"role", std::string(role)}});
  rusage used{};
  (void)::getrusage(RUSAGE_SELF, &used);
  sheet.counter("process_cpu_seconds_total", "CPU time of the process.",
                seconds_of(used.ru_utime) + seconds_of(used.ru_stime));
  sheet.gauge("process_resident_memory_bytes", "Memory of the process.", resident_bytes());
  sheet.gauge("process_open_fds", "Open file descriptors.", open_files());
  rlimit files{};
  (void)::getrlimit(RLIMIT_NOFILE, &files);
  sheet.gauge("process_max_fds", "The most file descriptors that it may open.", files.rlim_cur);
  sheet.gauge("process_start_time_seconds", "When the process started, since 1970.",
              static_cast<double>(since) / 1000.0);
  sheet.gauge("gfs_up_since_timestamp_seconds", "When the daemon started, since 1970.", since / 1000);
  const EventLoop::Stalls stalls = loop.stalls();
  sheet.latencies("gfs_event_loop_stall_seconds", "How long each turn of the loop kept other work waiting.",
                  stalls.turns);
  constexpr std::string_view kStalls = "gfs_event_loop_stalls_total";
  sheet.counter(kStalls, "How often one piece of work kept all others waiting for longer than this.", stalls.over_50ms,
                {{"over", "50ms"}});
  sheet.counter(kStalls, {}, stalls.over_1s, {{"over", "1s"}});
}

void add_endpoint(Sheet& sheet, Endpoint& endpoint) {
  const BusCounters bus = endpoint.bus().counters();
  constexpr std::string_view kMessages = "gfs_bus_messages_total", kBytes = "gfs_bus_bytes_total";
  sheet.counter(kMessages, "Messages on the bus.", bus.sent, {{"dir", "out"}});
  sheet.counter(kMessages, {}, bus.received, {{"dir", "in"}});
  sheet.counter(kBytes, "Bytes of these messages.", bus.bytes_sent, {{"dir", "out"}});
  sheet.counter(kBytes, {}, bus.bytes_received, {{"dir", "in"}});
  sheet.counter("gfs_bus_send_dropped_total", "Messages that found no peer, or a full queue.", bus.undeliverable);
  sheet.counter("gfs_bus_decode_errors_total", "Received messages that were too large or malformed.", bus.refused);
  sheet.counter("gfs_bus_keys_refused_total", "Connections refused because their key is unknown, revoked or expired.",
                ZapDoor::refused());
  const EndpointCounters calls = endpoint.counters();
  sheet.counter("gfs_rpc_refused_total", "Requests of senders that may not send them, or that came too late.",
                calls.refused);
  sheet.counter("gfs_rpc_deadline_exceeded_total", "Requests of this node that got no answer in time.",
                calls.deadlines);
  sheet.gauge("gfs_rpc_inflight", "Requests that are being served.", endpoint.running());
  add_requests(sheet, endpoint);
  add_frames(sheet, calls);
  const ConnectionPool pool = endpoint.bus().pool();
  sheet.gauges("gfs_bus_connections", "Open ones that this node has dialled.", "socket",
               {{"control", pool.control.open}, {"data", pool.data.open}});
  sheet.gauge("gfs_bus_connections_limit", "For each kind of socket.", pool.open_max);
  sheet.counter("gfs_bus_connections_opened_total", "Connections that it has made.", bus.connections);
  sheet.gauges("gfs_bus_queue_depth", "Messages that are queued on these connections.", "socket",
               {{"control", pool.control.waiting}, {"data", pool.data.waiting}});
}

void add_buffers(Sheet& sheet, const std::vector<std::shared_ptr<BufferPool>>& pools) {
  BufferPool::Figures all;
  for (const std::shared_ptr<BufferPool>& pool : pools) {
    const BufferPool::Figures one = pool->figures();
    all = {all.used + one.used, all.idle + one.idle, all.idle_max + one.idle_max, all.reused + one.reused,
           all.allocated + one.allocated};
  }
  sheet.gauges("gfs_buffer_pool_bytes", "Buffers for reads from disks.", "kind",
               {{"used", all.used}, {"idle", all.idle}});
  sheet.gauges("gfs_buffer_pool_limit_bytes", "Idle ones: never freed below min, never kept above max.", "kind",
               {{"min", pools.size() * BufferPool::kKeptMin}, {"max", all.idle_max}});
  sheet.counters("gfs_buffer_pool_takes_total", "Buffers that were asked for.", "result",
                 {{"reused", all.reused}, {"allocated", all.allocated}});
}

void add_duplicates(Sheet& sheet, const std::string& op, Duplicates duplicates) {
  constexpr std::string_view kName = "gfs_rpc_duplicates_total";
  sheet.counter(kName, "Repeated requests.", duplicates.replayed, {{"op", op}, {"outcome", "replayed"}});
  sheet.counter(kName, {}, duplicates.rejected, {{"op", op}, {"outcome", "rejected"}});
}

}  // namespace gfs::bus
