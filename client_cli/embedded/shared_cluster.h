// SharedCluster: an embedded cluster that several programs use concurrently.
//
// One of them, the host, runs the servers. The others are guests, and connect to its sockets. When the host exits or is
// killed, a guest starts the servers on the same sockets, which clients see as a restart. They coordinate through
// three files in the SocketDirectory:
//
//   host.lock     is locked by the host, from before its servers start until they have stopped
//   guests.lock   has a shared lock for each guest, so that a host can let short commands finish before it exits
//   serving       is a FIFO that the host keeps open while it accepts guests; closing it wakes them
//
// A guest has a thread that waits to take over.
#pragma once

#include <memory>
#include <string>

#include "client_cli/embedded/cluster.h"

namespace gfs::embedded {

class SharedCluster {
 public:
  // Joins the host, or becomes the host. A directory that cannot have sockets is opened for this program alone.
  // in_use: a program that does not share it has it open. Also the errors of Cluster::open().
  static Result<std::unique_ptr<SharedCluster>> open(const std::string& directory);
  ~SharedCluster();

  // For the clients in this process. It stays valid when the host changes.
  const bus::Address& master() const { return master_; }

 private:
  class Participant;
  SharedCluster();

  bus::Address master_;
  std::unique_ptr<Participant> participant_;
  std::unique_ptr<Cluster> unshared_;  // only without a participant
};

}  // namespace gfs::embedded
