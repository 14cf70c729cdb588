// Cluster: a whole cluster (one master, a few chunkservers) in this process, over inproc://, stored in one directory.
//
// DIR/master, DIR/chunkserver-1, DIR/chunkserver-2, ... have the format that the daemons use. Each node has its own
// thread. The first run formats the directory; later ones reopen it. Two processes cannot open the same directory
// (in_use); SharedCluster lets them share it.
#pragma once

#include <memory>
#include <string>

#include "base/result.h"
#include "bus/bus.h"

namespace gfs::embedded {

struct Settings {
  std::string directory;
  std::uint32_t chunkservers = 3;
  std::uint64_t staging_max = 64ull << 20;
  std::string sockets = {};  // a directory in which the servers also listen for other processes; empty: they do not
};

// The address at which other processes reach the master, for this value of Settings::sockets.
bus::Address master_socket(const std::string& sockets);

class Cluster {
 public:
  // Starts everything and waits until all chunkservers have registered.
  static Result<std::unique_ptr<Cluster>> open(Settings settings);
  ~Cluster();  // stops cleanly

  const bus::Address& master() const;  // inproc://...

 private:
  struct Parts;
  explicit Cluster(std::unique_ptr<Parts> parts);
  std::unique_ptr<Parts> parts_;
};

}  // namespace gfs::embedded
