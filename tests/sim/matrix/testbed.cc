#include "tests/sim/matrix/testbed.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "client_cli/client/filesystem_parts.h"
#include "tests/sim/cluster/hardware.h"

namespace gfs::sim::matrix {

namespace {

constexpr Duration kWriteDeadline = 1min, kHealingTime = 150s;

// A restarted primary does not know which appends are committed until a client asks the master for a new version.
Task<> activate_appended(client::Filesystem& filesystem) {
  const client::FileInfo info = co_await filesystem.stat_at_master(kAppended);
  client::Context& context = filesystem.parts().context;
  const bus::MakeReadable ask{info.inode, 0};
  (void)co_await context.master.ask(ask, "activate " + kAppended, context.deadline(),
                                    client::MasterClient::AnswerFrom::master);
}

}  // namespace

Plan testbed_plan(std::uint64_t seed) {
  Plan plan;
  plan.seed = seed;
  plan.site = plan.matrix = plan.keys = true;
  plan.log_segment = 4 << 10;
  plan.log_reserve = 64 << 10;
  plan.checkpoint_after = 24 << 10;
  plan.events_kept = 32 << 10;
  plan.journal_segment = 256 << 10;
  plan.collect_after = 60s;
  return plan;
}

Testbed::Testbed(Plan plan)
    : plan_(std::move(plan)),
      network_(world_, plan_.seed * 31 + 17),
      site_(world_, network_, plan_),
      users_(site_),
      operator_(site_, users_) {
  network_.set_faults(healthy_network(plan_));
}

void Testbed::set_up() {
  run("the setup", operator_.set_up());
  CHECK(!failed(), "a site without faults can be set up");
  writing_ = new_client(kUserHost, kWriteDeadline);
  reading_ = new_client(kProbeHost, 2s);
  writer_ = std::make_unique<LedgerWriter>(writing_->filesystem, random());
  reader_ = std::make_unique<LedgerReader>(site_, reading_->filesystem, writer_->ledger());
  expect_health();
  run("the first writes", writer_->create_files());
  CHECK(!failed(), "a site without faults stores files");
}

void Testbed::run(const std::string& what, Task<> task) {
  begin(what, std::move(task));
  finish();
}

void Testbed::begin(const std::string& what, Task<> task) {
  if (failed()) return;
  site_.note(what);
  steps_.spawn(std::move(task), [this, what](const Result<>& done) {
    if (!done) site_.found("availability", fmt::format("{} failed: {}", what, done.error().text()));
  });
}

void Testbed::finish() {
  if (!world_.run_until([this] { return steps_.empty() || failed(); }, 10min))
    site_.found("availability", "an operation does not end");
  steps_.cancel();
}

void Testbed::wait(Duration time) {
  if (!failed()) world_.run_for(time);
}

bool Testbed::wait_until(const std::function<bool()>& done, Duration limit) {
  for (const Instant end = site_.now() + limit; !failed() && site_.now() < end; wait(1s)) {
    if (done()) return true;
  }
  return false;
}

void Testbed::keep_reading(Duration pause) {
  reads_.cancel();
  reads_.spawn(read_forever(pause));
}

void Testbed::cut_all_power() {
  for (Machine& machine : site_.machines()) site_.power_off(machine);
  wait(1s);
}

void Testbed::expect_no_quorum() {
  wait(1500ms);
  if (failed()) return;
  const auto alone = std::ranges::find_if(site_.machines(), &Machine::powered);
  const auto client =
      start_client(site_, kOperatorHost, random().next(), operator_.admin_key(), {alone->master->address()}, 2s);
  if (world_.run(client->run(client->filesystem.make_directory("/alone"))) || alone->master->leads())
    site_.found("group", fmt::format("the master on {} leads without a quorum", alone->name));
}

Result<> Testbed::wait_for_health() {
  Result<> healthy;
  wait_until(
      [&] {
        healthy = world_.run(check_health());
        return healthy.has_value();
      },
      kHealingTime);
  return healthy;
}

void Testbed::expect_health() {
  const Result<> healthy = wait_for_health();
  if (!healthy && !failed()) site_.found("health", healthy.error().message);
  expect_files();
}

void Testbed::expect_files() {
  const auto client = new_client(kOperatorHost, 30s);
  LedgerReader reader(site_, client->filesystem, writer_->ledger());
  run("reading all files", client->run(reader.read_files()));
}

RunResult Testbed::result(std::string counts) {
  return {site_.violations(), network_.trace_hash() * 1099511628211ull ^ world_.steps(),
          to_seconds(world_.now().time_since_epoch()), std::move(counts)};
}

Machine& Testbed::after_leader(std::size_t distance) {
  std::deque<Machine>& machines = site_.machines();
  const auto leader = std::ranges::find(machines, &site_.leader(), &Machine::master) - machines.begin();
  return machines[(static_cast<std::size_t>(leader) + distance) % machines.size()];
}

std::unique_ptr<ClientProcess> Testbed::new_client(const std::string& host, Duration deadline) {
  return start_client(site_, host, random().next(), operator_.admin_key(), addresses_of(site_.members(bus::kMaster)),
                      deadline);
}

// Wrong bytes are most likely just when a replica returns, so a failed round is repeated sooner.
Task<> Testbed::read_forever(Duration pause) {
  while (!failed()) {
    const Result<> read = co_await reader_->read_replicas().outcome();
    co_await world_.sleep(random().jitter(read ? pause : pause / 4));
  }
}

Task<> Testbed::check_health() {
  for (const Machine& machine : site_.machines()) {
    for (const Daemon* daemon : machine.daemons()) {
      if (daemon->up()) continue;
      const std::optional<Error>& error = daemon->exit_error();
      co_await fail(Code::unavailable, "{} is down: {}", daemon->name(),
                    error ? error->text() : "its start does not end");
    }
  }
  const std::size_t machines = site_.machines().size();
  const bus::ClusterStatus::Reply status = co_await admin().status();
  if (status.health != "OK" || status.up != machines || status.masters_spare != 1) {
    co_await fail(Code::unavailable, "status shows {} [{}], {} servers and {} spare masters", status.health,
                  fmt::join(status.codes, " "), status.up, status.masters_spare);
  }
  const bus::ListMasters::Reply group = co_await admin().masters();
  const auto votes = [](const bus::ListMasters::Master& one) { return one.role == "leader" || one.role == "follower"; };
  if (group.masters.size() != machines || !std::ranges::all_of(group.masters, votes))
    co_await fail(Code::unavailable, "the group does not consist of three voters");
  Result<> read = co_await reader_->read_replicas().outcome();
  if (!read && read.error().code == Code::unavailable) co_await activate_appended(admin());
  co_await std::move(read);
}

}  // namespace gfs::sim::matrix
