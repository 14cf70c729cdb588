// gfs-s3: serves a directory of a cluster over the S3 protocol.
#include <malloc.h>

#include <climits>

#include "base/host_name.h"
#include "base/log.h"
#include "base/runtime/daemon.h"
#include "base/runtime/hangup.h"
#include "base/runtime/memory.h"
#include "base/runtime/program.h"
#include "base/runtime/service_manager.h"
#include "bus/zmq/zmq_context.h"
#include "client_cli/embedded/shared_cluster.h"
#include "client_cli/s3/protocol/errors.h"
#include "client_cli/s3/server/client_pool.h"
#include "client_cli/s3/server/options.h"
#include "client_cli/s3/server/ports.h"

namespace gfs::s3 {

namespace {

constexpr unsigned kHashThreads = 2;
constexpr Duration kIdleTime = 10s, kStopWait = 5s, kStopReportWait = 2s;

// The file may be created after the gateway has started.
class SecretFile {
 public:
  explicit SecretFile(std::string path) : path_(std::move(path)), keys_(client::AccessKeys::load(path_)) {}

  Result<> check() const { return keys_ || keys_.error().code == Code::not_found ? Result<>() : fail(keys_.error()); }

  Result<client::AccessKeys> keys() {
    if (!keys_) keys_ = client::AccessKeys::load(path_);
    if (keys_) return keys_;
    log::write_limited(log::Level::warn, "s3_secret_missing", {{"why", keys_.error().message}});
    return reject(kInvalidAccessKeyId, "this gateway cannot read its secret file: see its log");
  }

 private:
  const std::string path_;
  Result<client::AccessKeys> keys_;
};

// Leaves the result of the latest report in `reported`.
Task<> report_regularly(Executor& executor, const Gateway& gateway, client::Objects objects, std::string address,
                        std::string page, Result<>& reported) {
  for (bool has_root = false;; co_await executor.sleep(std::chrono::milliseconds(bus::ReportGateway::kEveryMs))) {
    bus::ReportGateway report = gateway.report();
    report.address = address;
    report.page = page;
    report.version = GFS_VERSION;
    if (!has_root) {
      // With a reader's key, this is left to `s3 key add`. A snapshot cannot be marked.
      const Result<> prepared = co_await objects.prepare_root(report.root).outcome();
      has_root = prepared || prepared.error().code == Code::not_allowed || prepared.error().code == Code::refused;
      if (!has_root) log::write_limited(log::Level::warn, "s3_root_unusable", {{"why", prepared.error().text()}});
    }
    reported = co_await objects.report(std::move(report)).outcome();
    if (!reported) log::write_limited(log::Level::warn, "s3_report_failed", {{"why", reported.error().text()}});
  }
}

// Without this report, health would say that the gateway has died.
Task<> report_stop(Executor& executor, const Gateway& gateway, client::Objects objects, std::string address) {
  bus::ReportGateway report = gateway.report();
  report.address = std::move(address);
  report.version = GFS_VERSION;
  report.stopping = true;
  co_await with_deadline(executor, executor.now() + kStopReportWait, "report the stop",
                         objects.report(std::move(report)));
}

Task<> shrink_when_idle(Executor& executor, const Gateway& gateway, const Ports& ports, ClientPool& clients) {
  release_start_pages();
  for (std::uint64_t released_at = 0;;) {
    const std::uint64_t requests = gateway.report().requests;
    co_await executor.sleep(kIdleTime);
    clients.close_unused();
    if (ports.is_idle() && gateway.report().requests == requests && std::exchange(released_at, requests) != requests)
      release_free_memory();
  }
}

Task<> finish_requests(Executor& executor, const Ports& ports) {
  for (const Instant end = executor.now() + kStopWait; !ports.is_idle() && executor.now() < end;)
    co_await executor.sleep(20ms);
}

Result<> serve(Options options) {
  SecretFile secret(options.secret);
  if (Result<> usable = secret.check(); !usable) return usable;
  Result<std::unique_ptr<embedded::SharedCluster>> cluster;
  if (!options.local.empty()) {
    cluster = embedded::SharedCluster::open(options.local);
    if (!cluster) return fail(std::move(cluster));
    options.client.master = (*cluster)->master();
  }

  EventLoop& loop = *new EventLoop;  // never destroyed: a signal may stop it until the process ends
  stop_on_signals(loop);
  Random random(Random::seed_from_machine());
  ClientPool clients(loop, random, options.client);
  auto hashers = DiskWorkers::start(loop, "hashing", kHashThreads, 4 * Listener::kConnectionsMax);
  if (!hashers) return fail(std::move(hashers));
  options.gateway.hashers = *hashers;
  if (!options.secret.empty()) options.gateway.access_keys = [&secret] { return secret.keys(); };
  options.gateway.connect = [&](const std::string& id) {
    if (id.empty()) return Result<std::shared_ptr<client::Filesystem>>(clients.own());
    return clients.connect(id, [&] { return secret.keys()->key_pair(id); });
  };
  Gateway gateway(loop, random, options.gateway);
  Ports ports(loop, gateway, options);
  Result<> listening = ports.listen();
  if (listening) {
    const HangupListener hangups([&] { loop.post_from_any_thread([&] { ports.reload_certificates(); }); });
    fmt::print("{}\n", ports.s3_url());
    if (!ports.page_url().empty()) fmt::print("Page for files: {}\n", ports.page_url());
    std::fflush(stdout);
    if (options.secret.empty())
      fmt::print(stderr, "{}: there is no secret file, so any credentials are accepted\n", kProgram);
    Result<> reported = fail(Code::unavailable, "no master has answered yet");
    const auto serving = [&]() -> Result<> {
      if (options.secret.empty() || secret.keys()) return reported;
      return fail(Code::not_found, "{} is missing or unusable", options.secret);
    };
    (void)serving();  // logs a missing secret file
    ServiceReporter reporter(loop, ServiceReporter::Ready::when_serving);
    reporter.follow(serving);
    notify_service_manager("READY=1");
    TaskGroup chores;
    const std::string address = fmt::format("{}:{}", own_host_name(), ports.s3_port());
    chores.spawn(report_regularly(loop, gateway, client::Objects(*clients.own()), address, ports.page_url(), reported));
    chores.spawn(shrink_when_idle(loop, gateway, ports, clients));
    loop.run();
    reporter.stop();
    (void)loop.run(finish_requests(loop, ports));
    chores.cancel();
    (void)loop.run(report_stop(loop, gateway, client::Objects(*clients.own()), address));
  }
  (*hashers)->stop();
  return listening;
}

int s3_main(int count, char** arguments) {
  reopen_log_on_hangup();
  bus::tune_memory();
  bus::raise_descriptor_limit();
  log::set_level(log::Level::warn);
  std::expected<Options, int> options = parse_options(count, arguments);
  if (!options) return options.error();
  // ZeroMQ's thread allocates what is read, and glibc can return all free memory only from its first arena.
  if (options->local.empty()) ::mallopt(M_ARENA_MAX, 1);
  const Result<> served = serve(*std::move(options));
  return served ? 0 : complain(kProgram, "cannot start", served.error());
}

const Program s3_program(kProgram, s3_main);

}  // namespace

}  // namespace gfs::s3
