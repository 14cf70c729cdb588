// Inventory: uses a new Testbed until its directories hold every kind of file, and knows these files afterwards.
//
// One thread.
#pragma once

#include <map>
#include <string>

#include "tests/sim/faults/file_versions.h"
#include "tests/sim/matrix/file_classes.h"
#include "tests/sim/matrix/testbed.h"

namespace gfs::sim::matrix {

class Inventory {
 public:
  // `coverage`: every machine must have checkpoints, events, an index, several segments and quarantined replicas.
  explicit Inventory(Testbed& bed);

  // Returns the present path of each class of files.
  std::map<std::string, std::string> files_of(Daemon& daemon) const;
  const FileVersions& versions_of(const Daemon& daemon) const { return versions_.at(daemon.name()); }

 private:
  void fill_chunkservers();
  void fill_masters();
  Task<> label_chunks();
  Task<> record_versions();
  bool all_have(bus::Role role, const std::string& file) const;
  void expect_all_have(bus::Role role, const std::vector<std::string>& files);

  Testbed& bed_;
  ChunkLabels labels_;
  std::map<std::string, FileVersions> versions_;  // by the name of the daemon
};

}  // namespace gfs::sim::matrix
