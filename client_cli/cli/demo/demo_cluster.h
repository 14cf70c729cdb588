// DemoCluster: three "machines" on loopback, each a gfs-master and a gfs-chunkserver process, with keys. A
// gateway beside them serves the page for files.
//
// The daemons end with this object, or with the thread that uses it. All waits are bounded, and Ctrl-C ends them.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "client_cli/cli/demo/demo_directory.h"
#include "client_cli/client/blocking.h"

namespace gfs::cli {

class DemoCluster {
 public:
  // Creates a cluster, or restarts the cluster in the directory, and waits until all machines are up. Also points the
  // environment at it, so call this before any other thread starts. `directory`: as in DemoDirectory::open().
  Result<> open(const std::string& directory);

  // Kills both daemons. not_found: there is no such machine.
  Result<> stop(const std::string& name);
  // Waits until the machine has rejoined, unless too few masters are running for that.
  Result<> start(const std::string& name);
  bool has_quorum();
  std::vector<std::string> names() const;  // of the machines

  const std::string& path() const { return directory_.path(); }
  std::string key() const { return directory_.key(); }
  const std::string& page() const { return page_; }            // a link that includes a reader's token
  const std::string& file_page() const { return file_page_; }  // a link that includes an access key

 private:
  struct Machine {
    std::string name;
    int index = 0;
    DemoProcess master = {}, server = {};
    std::chrono::steady_clock::time_point started = {};
  };
  using Flags = std::vector<std::string>;

  Result<> create();
  Result<> restart();
  Result<> add(Machine& machine);
  Result<> create_page_link();
  Result<> start_gateway();
  Result<> launch_master(Machine& machine, Flags flags = {});
  Result<> launch_server(Machine& machine, Flags flags = {});
  Result<> launch(DemoProcess& process, Machine& machine, const std::string& role, int port, Flags flags);
  int master_port(const Machine& machine) const;
  Result<Machine*> machine_named(const std::string& name);
  Result<> connect(const std::string& key);
  Result<> wait_until_up(Machine& machine);
  Result<> wait_until(Machine& machine, const std::function<bool()>& ready);

  DemoDirectory directory_;  // outlives the daemons
  std::array<Machine, 3> machines_{{{"pi1", 0}, {"pi2", 1}, {"pi3", 2}}};
  std::unique_ptr<client::Blocking> client_;
  DemoProcess gateway_;
  std::string page_, file_page_;
};

}  // namespace gfs::cli
