// The two clusters of the mirror simulation, and the mirror process between them.
//
// Each cluster has its own network, so their host names do not collide. The mirror has a bus on each.
#pragma once

#include "client_cli/mirror/mirror.h"
#include "tests/sim/cluster/cluster.h"

namespace gfs::sim {

inline const std::string kMirrorHost = "mirror";

struct Side {
  // `top` is the mirrored directory.
  Side(SimExecutor& world, Plan plan, std::string top);

  Side(const Side&) = delete;
  Side& operator=(const Side&) = delete;
  ~Side();

  // Makes the side a new temporary directory. Its calls take no virtual time.
  void use_disk();
  // Returns the side as the target of a client.
  std::unique_ptr<transfer::Target> target(Executor& executor, client::Filesystem* filesystem) const;
  // Starts the cluster, creates the directory, and invites the mirror with a key that is limited to it.
  Task<> start();
  // Blocks or unblocks all traffic between the mirror and this cluster.
  void cut_link(bool cut);
  client::Filesystem& admin() { return admin_process->filesystem; }

  SimExecutor& world;
  const Plan plan;
  const std::string top;
  bus::SimNetwork network;
  Cluster cluster;
  std::optional<ClientProcess> admin_process;
  ClientKey mirror_key;
  std::function<void()> before_replacing = [] {};  // any file on the disk
  std::string
      disk;  // if this is not empty, the side is this directory of the real machine, and its cluster does not run
};

// Destroying it is kill -9.
class MirrorProcess {
 public:
  MirrorProcess(Side& source, Side& target, std::uint64_t seed, mirror::Options options);
  // The error with which it has exited, which no fault of the simulation justifies.
  const std::optional<Error>& exit_error() const { return exit_error_; }
  void step_wall(Duration by) { source_.node.step_wall(by); }

 private:
  ClientProcess source_;
  std::shared_ptr<bus::Keyring> target_keys_;
  bus::SimBus target_bus_;
  client::Filesystem target_filesystem_;
  std::unique_ptr<transfer::Target> target_;
  mirror::Mirror mirror_;
  std::optional<Error> exit_error_;
  TaskGroup tasks_;
};

}  // namespace gfs::sim
