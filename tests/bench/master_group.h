// A group of real gfs-master processes for the benchmarks, on free loopback ports and in a temporary directory. The
// destructor ends them.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "client_cli/client/settings.h"

namespace gfs::bench {

class MasterGroup {
 public:
  struct Options {
    std::string binaries;
    std::string directory = "/tmp";
    bool keys = false;
  };

  // Formats one master and lets the others join it. With keys, it points XDG_STATE_HOME of this process to the
  // temporary directory, so no other thread may be running.
  MasterGroup(Options options, unsigned masters);
  ~MasterGroup();
  MasterGroup(const MasterGroup&) = delete;
  MasterGroup& operator=(const MasterGroup&) = delete;

  // Returns the settings for one client, with the addresses of all masters. With keys, it uses the first admin key.
  client::Settings client_settings() const;
  // Returns the number of the master with this address.
  std::size_t number_of(const std::string& address) const;
  void signal(std::size_t master, int signal) const;
  // Waits for a master to exit after a signal.
  void wait(std::size_t master);
  void start(std::size_t master, std::vector<std::string> more = {});
  double cpu() const;  // CPU seconds of the running masters
  // Returns how often any master has become the leader, according to the logs.
  std::size_t elections_won() const;

 private:
  std::string directory_of(std::size_t master) const;
  std::string admin_key() const { return directory_of(0) + "/admin.key"; }
  std::string invite(std::size_t master) const;
  void wait_for_voters(std::size_t count) const;

  Options options_;
  std::string root_;
  std::vector<std::string> addresses_;
  std::vector<pid_t> processes_;
};

}  // namespace gfs::bench
