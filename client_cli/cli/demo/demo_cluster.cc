#include "client_cli/cli/demo/demo_cluster.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <thread>

#include "base/units.h"
#include "bus/zmq/keys/join_cluster.h"
#include "client_cli/cli/output/interrupt.h"
#include "client_cli/client/objects/access_keys.h"
#include "client_cli/client/operations/invitations.h"

namespace gfs::cli {

namespace {

constexpr Duration kMachineWait = 60s, kMachinePoll = 20ms, kQueryWait = 1s;
constexpr int kHttpOffset = 4;
// The last two ports of the demo, which no daemon uses.
constexpr int kS3Offset = DemoDirectory::kPorts - 2, kFilePageOffset = DemoDirectory::kPorts - 1;

std::string loopback_address(int port) { return fmt::format("tcp://127.0.0.1:{}", port); }

// Whether the leader has heard from both daemons within `age`, and the master may vote.
Task<bool> has_joined(client::Filesystem& filesystem, std::string name, std::string address, Duration age) {
  const bus::ListMasters::Reply group = co_await filesystem.masters();
  const std::vector<bus::ServerInfo> servers = co_await filesystem.servers();
  const auto master = std::ranges::find(group.masters, address, &bus::ListMasters::Master::address);
  const auto server = std::ranges::find(servers, name, &bus::ServerInfo::name);
  const auto recent = [age](std::int64_t ms) { return ms >= 0 && ms <= to_ms(age); };
  co_return master != group.masters.end() && master->role != "learner" && recent(master->heard_ms) &&
      server != servers.end() && server->state == "up" && recent(server->last_seen_ms);
}

Result<bus::Token> demo_token(client::Blocking& admin, const client::Invitation& invitation) {
  return admin.run<bus::Token>(
      [&](client::Filesystem& filesystem) { return client::invite(filesystem, invitation, bus::Secret::random()); });
}

}  // namespace

Result<> DemoCluster::open(const std::string& directory) {
  Result<> done = directory_.open(directory);
  if (!done) return done;
  ::setenv("GFS_KEY", key().c_str(), 1);
  for (const char* name : {"GFS_MASTER", "GFS_SHADOW", "NOTIFY_SOCKET"}) ::unsetenv(name);
  done = directory_.has_cluster() ? restart() : create();
  if (done) done = create_page_link();
  return done ? start_gateway() : done;
}

Result<> DemoCluster::stop(const std::string& name) {
  const Result<Machine*> machine = machine_named(name);
  if (!machine) return fail(machine.error());
  (*machine)->master.kill();
  (*machine)->server.kill();
  return {};
}

Result<> DemoCluster::start(const std::string& name) {
  const Result<Machine*> machine = machine_named(name);
  if (!machine) return fail(machine.error());
  Result<> done = launch_master(**machine);
  if (done) done = launch_server(**machine);
  return done && has_quorum() ? wait_until_up(**machine) : done;
}

bool DemoCluster::has_quorum() {
  return std::ranges::count_if(machines_, [](Machine& machine) { return machine.master.running(); }) >= 2;
}

Result<> DemoCluster::create() {
  for (const Machine& machine : machines_) {
    const std::string path = directory_.path() + "/" + machine.name;
    std::error_code error;
    std::filesystem::remove_all(path, error);  // left by a start that was interrupted
    if (::mkdir(path.c_str(), 0700) != 0) return errno_failure(errno, "create", path);
  }
  Machine& first = machines_.front();
  const std::string first_key = fmt::format("{}/{}/master/admin.key", directory_.path(), first.name);
  Result<> done = launch_master(first, {"--format", "--keys"});
  if (done) done = wait_until(first, [&] { return ::access(first_key.c_str(), F_OK) == 0; });
  if (done) done = connect(first_key);
  for (Machine& machine : machines_) {
    if (done) done = add(machine);
  }
  for (Machine& machine : machines_) {
    if (done) done = wait_until_up(machine);
  }
  if (!done) return done;
  // The first key names only the first master, so a new program could not use it while that machine is off.
  const Result<bus::Token> token = demo_token(*client_, {"demo", bus::kAdmin});
  if (!token) return fail(token.error());
  const Result<bus::KeyFile> saved = bus::join_cluster(*token, key(), bus::kAdmin);
  if (!saved) return fail(saved.error());
  done = directory_.mark_complete();
  return done ? connect(key()) : done;
}

Result<> DemoCluster::restart() {
  Result<> done = connect(key());
  for (Machine& machine : machines_) {
    if (done) done = launch_master(machine);
    if (done) done = launch_server(machine);
  }
  for (Machine& machine : machines_) {
    if (done) done = wait_until_up(machine);
  }
  return done;
}

Result<> DemoCluster::add(Machine& machine) {
  const client::MachineInvitation invitation{.name = machine.name, .master = machine.index > 0};
  const Result<bus::MachineToken> token = client_->run<bus::MachineToken>(
      [&](client::Filesystem& filesystem) { return client::invite_machine(filesystem, invitation); });
  if (Result<> alive = machines_.front().master.check(); !alive) return alive;
  if (!token) return fail(token.error());
  // Other users can read a command line, so the token goes into the machine's private directory.
  const std::string config = fmt::format("{}/{}/join.toml", directory_.path(), machine.name);
  std::ofstream(config) << fmt::format("join = \"{}\"\n", token->text());
  Result<> done = launch_server(machine, {"--config", config});
  if (done && invitation.master) done = launch_master(machine, {"--config", config});
  return done;
}

Result<> DemoCluster::create_page_link() {
  const client::Invitation reader{"demo-page", bus::kReader, 30 * 24h};
  (void)client_->run<bus::RevokeKeys::Reply>(  // the link of an earlier run
      [&](client::Filesystem& filesystem) { return filesystem.revoke_keys(reader.name); });
  const Result<bus::Token> token = demo_token(*client_, reader);
  if (!token) return fail(token.error());
  // The last machine serves it, because users stop the first leader to see a failover.
  page_ = fmt::format("http://127.0.0.1:{}/#token={}", master_port(machines_.back()) + kHttpOffset, token->text());
  return {};
}

Result<> DemoCluster::start_gateway() {
  const std::string secret = directory_.path() + "/s3.secret", log = directory_.path() + "/gateway.log";
  const Result<client::AccessKeys> keys = client::AccessKeys::load_or_create(secret);
  const Result<std::string> file = find_program("gfs-s3");
  if (!keys || !file) return fail(keys ? file.error() : keys.error());
  const client::Invitation user{"demo-files", bus::kClient, 1min};
  (void)client_->run<bus::RevokeKeys::Reply>(  // the link of an earlier run
      [&](client::Filesystem& filesystem) { return filesystem.revoke_keys(user.name); });
  const Result<bus::Token> token = demo_token(*client_, user);
  if (!token) return fail(token.error());
  const std::string id = keys->new_id();
  if (Result<> known = client::register_key_pair(*token, keys->key_pair(id), user.role); !known) return known;

  const auto address = [this](int offset) { return fmt::format("127.0.0.1:{}", directory_.first_port() + offset); };
  file_page_ = fmt::format("http://{}/#key={}&secret={}", address(kFilePageOffset), id, keys->secret_key(id));
  Flags words{
      "gfs-s3", "--root", "/", "--secret", secret, "--listen", address(kS3Offset), "--page", address(kFilePageOffset)};
  std::error_code missing;
  std::filesystem::remove(log, missing);
  Result<> done = gateway_.start({*file, std::move(words), log, directory_.keep_alive()});
  const auto is_listening = [&] {
    std::ifstream lines(log);
    for (std::string line; std::getline(lines, line);) {
      if (line.starts_with("Page for files")) return true;
    }
    return !gateway_.running();
  };
  if (done) done = wait_until(machines_.back(), is_listening);
  return done ? gateway_.check() : done;
}

Result<> DemoCluster::launch_master(Machine& machine, Flags flags) {
  return launch(machine.master, machine, "master", master_port(machine), std::move(flags));
}

Result<> DemoCluster::launch_server(Machine& machine, Flags flags) {
  flags.insert(flags.end(), {"--name", machine.name, "--rack", machine.name});
  const int port = master_port(machine) + DemoDirectory::kPortsPerDaemon;
  return launch(machine.server, machine, "chunkserver", port, std::move(flags));
}

Result<> DemoCluster::launch(DemoProcess& process, Machine& machine, const std::string& role, int port, Flags flags) {
  if (process.running()) return {};
  const Result<std::string> file = find_program("gfs-" + role);
  if (!file) return fail(file.error());
  const std::string data = fmt::format("{}/{}/{}", directory_.path(), machine.name, role);
  flags.insert(flags.begin(), {"gfs-" + role, "--data", data, "--listen", loopback_address(port)});
  machine.started = std::chrono::steady_clock::now();
  return process.start({*file, std::move(flags), data + ".log", directory_.keep_alive()});
}

int DemoCluster::master_port(const Machine& machine) const {
  return directory_.first_port() + machine.index * 2 * DemoDirectory::kPortsPerDaemon;
}

std::vector<std::string> DemoCluster::names() const {
  std::vector<std::string> names(machines_.size());
  std::ranges::transform(machines_, names.begin(), &Machine::name);
  return names;
}

Result<DemoCluster::Machine*> DemoCluster::machine_named(const std::string& name) {
  const auto found = std::ranges::find(machines_, name, &Machine::name);
  if (found == machines_.end()) return fail(Code::not_found, "no machine {}: the demo has pi1, pi2 and pi3", name);
  return &*found;
}

Result<> DemoCluster::connect(const std::string& key) {
  client::Settings settings;
  if (Result<std::string> used = client::use_key(settings, key); !used) return fail(std::move(used));
  client_ = std::make_unique<client::Blocking>(std::move(settings));
  return {};
}

Result<> DemoCluster::wait_until_up(Machine& machine) {
  const auto query = [&](client::Filesystem& filesystem) {
    Executor& executor = client_->executor();
    const Duration age = std::chrono::steady_clock::now() - machine.started;
    return with_deadline<bool>(executor, executor.now() + kQueryWait, "listing the machines",
                               has_joined(filesystem, machine.name, loopback_address(master_port(machine)), age));
  };
  return wait_until(machine, [&] { return client_->run<bool>(query).value_or(false); });
}

Result<> DemoCluster::wait_until(Machine& machine, const std::function<bool()>& ready) {
  const auto deadline = std::chrono::steady_clock::now() + kMachineWait;
  while (!ready()) {
    for (DemoProcess* process : {&machine.master, &machine.server}) {
      if (const Result<> alive = process->check(); !alive)
        return fail(alive.error().code, "{}: {}", machine.name, alive.error().message);
    }
    if (interrupted()) return fail(Code::cancelled, "interrupted");
    if (std::chrono::steady_clock::now() >= deadline)
      return fail(Code::deadline, "{} did not join the cluster within {}", machine.name, format_duration(kMachineWait));
    std::this_thread::sleep_for(kMachinePoll);
  }
  return {};
}

}  // namespace gfs::cli
