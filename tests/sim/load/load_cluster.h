// LoadCluster: machines of finite capacity that run the daemons with their default settings, in a world of their own.
//
// Each machine has a chunkserver, which is named "cs0", "cs1" and so on. The first three also have a master, which shares
// the link and the disk.
//
//   LoadCluster cluster({.machines = {3, Capacity{.link = {100 * kMegabit}}}});
//   Result<> started = cluster.start();
//   client::Filesystem& camera = cluster.add_client();
//   cluster.disk(2).hang();
//   Result<> stored = cluster.world().run(upload_file(camera, {.path = "/a", .size = 8 << 20}));
//   auto status = cluster.world().run(cluster.admin().status());
//
// Tasks that use a client must be destroyed before the cluster. One thread.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "tests/sim/checkers/load/overload.h"
#include "tests/sim/cluster/capacity.h"
#include "tests/sim/cluster/cluster.h"

namespace gfs::sim {

class LoadCluster {
 public:
  struct Options {
    std::uint64_t seed = 1;
    std::vector<Capacity> machines = {3, Capacity()};
    bool keys = true;
    std::uint64_t staging_max = chunkserver::Settings().staging_max;
  };
  struct ClientOptions {
    int machine;  // whose link the client shares, or kOwnMachine
    Capacity capacity;
  };
  static constexpr int kOwnMachine = -1;

  explicit LoadCluster(const Options& options);

  // Runs the world until all daemons have joined and the cluster is idle. Call it before everything else.
  Result<> start();
  // Starts a client with the default settings, on the host "client0", "client1" and so on. It uses the admin key.
  client::Filesystem& add_client(const ClientOptions& options = {kOwnMachine, {}});
  // A client without capacity limits, for requests to the master.
  client::Filesystem& admin() { return clients_.front().filesystem; }

  // These change the hardware at run time. A disk has set_speed(), hang() and release().
  void set_capacity(int machine, const Capacity& capacity);
  SimDevice& disk(int machine) { return cluster_.disk(machine).device(); }
  void set_link_rate(int machine, std::uint64_t rate) { network_.set_rate(host(machine), rate); }
  // Blocks or unblocks all traffic between this machine and the other machines and existing clients.
  void set_unplugged(int machine, bool unplugged);

  // Returns how the masters have reacted since start().
  Reactions reactions() const;

  static std::string host(int machine) { return "cs" + std::to_string(machine); }
  SimExecutor& world() { return world_; }
  bus::SimNetwork& network() { return network_; }
  // Kills, pauses and restarts daemons. Their numbers are those of their machines.
  Cluster& daemons() { return cluster_; }

 private:
  client::Filesystem& start_client(const std::string& name, const ClientOptions& options);
  void note(const std::string& incident);

  const Plan plan_;
  SimExecutor world_;
  bus::SimNetwork network_;
  std::map<std::string, int> machine_of_;  // by host
  std::vector<std::string> incidents_;
  Duration leader_sync_{};
  Cluster cluster_;
  std::deque<ClientProcess> clients_;
};

}  // namespace gfs::sim
