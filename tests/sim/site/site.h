// Site: the machines of the site simulation, their power and their network, and the truth about them.
//
// A machine runs at most one master and one chunkserver. A machine without power is silent: it neither refuses nor
// resets connections. The same holds for an address that a machine has given up.
//
// Every node object is destroyed before the world. One thread.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/environment/sim_bus.h"
#include "tests/sim/environment/sim_executor.h"
#include "tests/sim/plan.h"
#include "tests/sim/site/daemon.h"

namespace gfs::sim {

// The hosts of clients in the SimNetwork.
inline const std::string kUserHost = "laptop", kOperatorHost = "console", kProbeHost = "probe";

std::vector<bus::Address> addresses_in(const bus::KeyFile& file);
std::vector<bus::Address> addresses_of(const std::vector<Daemon*>& daemons);

struct Machine {
  bus::Address address(bus::Role role) const;
  std::string host(bus::Role role) const;
  std::vector<std::string> hosts() const { return {host(bus::kMaster), host(bus::kChunkserver)}; }
  std::vector<Daemon*> daemons() const;

  std::string name;  // the host in its addresses
  Daemon* master = nullptr;
  Daemon* server = nullptr;
  bool powered = true;
  bool written_off = false;  // the operator does not expect it back
  std::uint64_t power_changes = 0;
  std::vector<std::unique_ptr<bus::SimBus>> silent_ports;  // while it has no power
};

class Site {
 public:
  Site(SimExecutor& world, bus::SimNetwork& network, const Plan& plan);

  Machine& add_machine();
  // Gives the machine a daemon with an empty directory, in place of its previous daemon of that role.
  Daemon& install(Machine& machine, bus::Role role);
  void power_off(Machine& machine);
  void power_on(Machine& machine);
  // Gives a machine without power a new address.
  void renumber(Machine& machine);
  // Blocks both directions between the two sets of hosts, until heal().
  void cut(const std::vector<std::string>& near, const std::vector<std::string>& far);
  void heal();

  std::deque<Machine>& machines() { return machines_; }
  std::vector<Daemon*> members(bus::Role role) const;
  // Returns a member that leads, or else any member.
  Daemon& leader() const;
  // Whether a majority of the masters and two chunkservers serve, however the pending changes of membership turn out.
  bool has_quorum() const;
  // The last time that a serving process or a link failed.
  Instant disturbed_at() const { return disturbed_at_; }
  // How often a running machine has lost power.
  std::uint64_t power_cuts() const { return power_cuts_; }

  // Logs an event for --verbose. disturb() also sets disturbed_at().
  void note(const std::string& what) const;
  void disturb(const std::string& what);
  void found(const std::string& checker, const std::string& what);
  const std::vector<std::string>& violations() const { return violations_; }

  SimExecutor& world() const { return world_; }
  bus::SimNetwork& network() const { return network_; }
  const Plan& plan() const { return plan_; }
  Instant now() const { return world_.now(); }

  std::string procedure = "setup";  // that the operator is performing
  // Returns the disk sizes of each new chunkserver. If it is empty, a server has one disk of SimDisk's default size.
  std::function<std::vector<std::uint64_t>()> choose_disks;

 private:
  void give_name(Machine& machine);
  void silence(Machine& machine);

  SimExecutor& world_;
  bus::SimNetwork& network_;
  const Plan& plan_;
  int names_ = 0;
  Instant disturbed_at_{};
  std::uint64_t power_cuts_ = 0;
  std::vector<std::string> violations_;
  std::vector<std::unique_ptr<bus::SimBus>> abandoned_ports_;
  std::deque<Machine> machines_;
  std::deque<Daemon> daemons_;  // includes replaced daemons, so that references stay valid
};

}  // namespace gfs::sim
