// Scene: what all parts of the mount simulation share: the cluster, an ordinary client, and the checkers' findings.
#pragma once

#include "base/runtime/wait_list.h"
#include "bus/messages/client/mount.h"
#include "client_cli/client/filesystem_parts.h"
#include "tests/sim/cluster/cluster.h"

namespace gfs::sim::mounts {

inline constexpr int kMounts = 3;
inline const std::string kTop = "/site";  // the mounted directory

// The cluster's path for one that is relative to the mounts.
inline std::string in_cluster(const std::string& path) { return path.empty() ? kTop : kTop + "/" + path; }

struct Scene {
  Scene(SimExecutor& world, Plan plan);

  // Starts the cluster, creates the mounted directory, and invites the mounts.
  Task<> start() { return start(plan.chunkservers); }
  // The same with only the first chunkservers.
  Task<> start(int chunkservers);
  void found(std::string_view checker, const std::string& what);
  // Logs a line for --verbose.
  void note(const std::string& who, const std::string& what) const;

  // The ordinary client, which has the admin's key.
  client::Filesystem& client() { return client_process->filesystem; }
  // Reads a file through the ordinary client, without its gaps. The path is relative to the mounts.
  Task<std::string> read_file(std::string path);
  template <class Request>
  Task<typename Request::Reply> ask_master(Request request) {
    auto& context = client().parts().context;
    return context.master.ask(std::move(request), std::string(Request::kind), context.deadline());
  }

  SimExecutor& world;
  const Plan plan;
  bus::SimNetwork network;
  Cluster cluster;
  std::optional<ClientProcess> client_process;
  std::vector<ClientKey> mount_keys{kMounts};
  std::vector<std::string> violations;
  bool stopping = false;  // the users begin no further round

  // These let faults strike where they do the most harm.
  int lock_holder = 0;  // the mount that was granted a lock last
  WaitList<> locked;    // a program has been granted a lock, and is about to read
  WaitList<> closing;   // a mount begins to close a new small file
};

}  // namespace gfs::sim::mounts
