#include "tests/sim/site/site.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/log.h"

namespace gfs::sim {

namespace {

constexpr int kPortsOfDaemon = 4;

int first_port(bus::Role role) { return role == bus::kMaster ? 7500 : 7510; }

}  // namespace

std::vector<bus::Address> addresses_in(const bus::KeyFile& file) {
  std::vector<bus::Address> all;
  for (const bus::KnownMaster& master : file.masters) all.push_back(master.address);
  return all;
}

std::vector<bus::Address> addresses_of(const std::vector<Daemon*>& daemons) {
  std::vector<bus::Address> all;
  for (const Daemon* daemon : daemons) all.push_back(daemon->address());
  return all;
}

bus::Address Machine::address(bus::Role role) const { return fmt::format("tcp://{}:{}", name, first_port(role)); }

std::string Machine::host(bus::Role role) const { return name + (role == bus::kMaster ? "-master" : "-server"); }

std::vector<Daemon*> Machine::daemons() const {
  std::vector<Daemon*> all{master, server};
  std::erase(all, nullptr);
  return all;
}

Site::Site(SimExecutor& world, bus::SimNetwork& network, const Plan& plan)
    : world_(world), network_(network), plan_(plan) {}

void Site::give_name(Machine& machine) {
  machine.name = fmt::format("pi{}", ++names_);
  network_.share_link(machine.host(bus::kMaster), machine.host(bus::kChunkserver));
}

Machine& Site::add_machine() {
  give_name(machines_.emplace_back());
  return machines_.back();
}

Daemon& Site::install(Machine& machine, bus::Role role) {
  Daemon*& slot = role == bus::kMaster ? machine.master : machine.server;
  if (slot != nullptr) slot->kill();
  slot = &daemons_.emplace_back(*this, machine, role, fmt::format("{}{}", machine.host(role), daemons_.size()));
  return *slot;
}

void Site::power_off(Machine& machine) {
  ++machine.power_changes;
  if (!std::exchange(machine.powered, false)) return;
  ++power_cuts_;
  disturb("power off " + machine.name);
  for (Daemon* daemon : machine.daemons()) daemon->lose_power();
  silence(machine);
}

// A connection to a paused host hangs only if a process listens there.
void Site::silence(Machine& machine) {
  for (const bus::Role role : {bus::kMaster, bus::kChunkserver}) {
    network_.power_off(machine.host(role));
    for (int port = first_port(role); port < first_port(role) + kPortsOfDaemon; ++port) {
      auto listener = std::make_unique<bus::SimBus>(network_, world_, machine.host(role));
      if (listener->listen({fmt::format("tcp://{}:{}", machine.name, port), {}, {}}))
        machine.silent_ports.push_back(std::move(listener));
    }
  }
}

void Site::power_on(Machine& machine) {
  ++machine.power_changes;
  if (machine.powered) return;
  note("power on " + machine.name);
  machine.silent_ports.clear();
  for (Daemon* daemon : machine.daemons()) daemon->regain_power();
  machine.powered = true;
  for (const std::string& host : machine.hosts()) network_.resume(host);
}

void Site::renumber(Machine& machine) {
  CHECK(!machine.powered, "a machine gets another address while it is off");
  machine.silent_ports.clear();
  for (Daemon* daemon : machine.daemons()) {
    daemon->regain_power();  // ends the frozen process, which has the old ports
    daemon->lose_power();
  }
  silence(machine);
  std::ranges::move(std::exchange(machine.silent_ports, {}), std::back_inserter(abandoned_ports_));
  const std::string before = machine.name;
  give_name(machine);
  note(fmt::format("{} is {} now", before, machine.name));
}

void Site::cut(const std::vector<std::string>& near, const std::vector<std::string>& far) {
  disturb(fmt::format("cut {} from {}", fmt::join(near, " "), fmt::join(far, " ")));
  for (const std::string& one : near) {
    for (const std::string& other : far) {
      network_.block(one, other);
      network_.block(other, one);
    }
  }
}

void Site::heal() {
  note("heal");
  network_.clear_faults();
}

std::vector<Daemon*> Site::members(bus::Role role) const {
  std::vector<Daemon*> all;
  for (const Machine& machine : machines_) {
    Daemon* daemon = role == bus::kMaster ? machine.master : machine.server;
    if (daemon != nullptr && daemon->membership == Membership::member) all.push_back(daemon);
  }
  return all;
}

Daemon& Site::leader() const {
  const std::vector<Daemon*> masters = members(bus::kMaster);
  const auto found = std::ranges::find_if(masters, &Daemon::leads);
  return found == masters.end() ? *masters.front() : **found;
}

bool Site::has_quorum() const {
  int voters = 0, masters = 0, servers = 0;
  for (const Daemon& daemon : daemons_) {
    (daemon.is_master() ? masters : servers) += daemon.serves() ? 1 : 0;
    const bool uncertain = daemon.membership == Membership::joining || daemon.membership == Membership::leaving;
    if (daemon.is_master() && (daemon.membership == Membership::member || (uncertain && !daemon.up()))) ++voters;
  }
  return 2 * masters > voters && servers >= 2;
}

void Site::note(const std::string& what) const {
  log::info("site", {{"at", fmt::format("{:.3f}", to_seconds(now().time_since_epoch()))}, {"what", what}});
}

void Site::disturb(const std::string& what) {
  disturbed_at_ = now();
  note(what);
}

void Site::found(const std::string& checker, const std::string& what) {
  violations_.push_back(
      fmt::format("{}: at {:.1f} s, in {}: {}", checker, to_seconds(now().time_since_epoch()), procedure, what));
  note(violations_.back());
}

}  // namespace gfs::sim
