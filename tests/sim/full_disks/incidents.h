// Incidents: what happens to the machines and disks of a full site. The writers' files always fit on the machines that
// remain, with two replicas. At the end of each incident, the site has at least its earlier capacity.
//
// One thread.
#pragma once

#include <string>
#include <vector>

#include "tests/sim/full_disks/chunk_watch.h"
#include "tests/sim/full_disks/writers.h"

namespace gfs::sim::full_disks {

std::vector<std::string> incident_names();

class Incidents {
 public:
  // From now on, it chooses the disks of each new chunkserver.
  explicit Incidents(Operator& op);

  Task<> add_machine();
  Task<> perform(std::string name, Writers& writers, const ChunkWatch& watch);

 private:
  Task<> lose_machine(bool is_second);
  Task<> remove_machine(bool has_successor);
  Task<> take_out(Machine& machine);
  Task<> take_out_in_steps(Machine& machine);
  Task<> add_disk();
  Task<> cut_power();
  Task<> cut_all_power();
  Task<> change_leader();

  // Powers the machine on after up to `delay`, and checks what its server has recovered.
  Task<> boot(Machine& machine, Duration delay);
  DiskSizes draw_disks();
  // Adds a machine whose disks are like those of `server`.
  Task<> add_successor(const Daemon& server);
  Task<> restore_three_masters();
  // Lets the writers work for up to this long. The leader sometimes changes meanwhile.
  Task<> dwell(Duration time);
  // Returns a chunkserver without which the files fit with two replicas on at least three machines; null if none.
  Daemon* dispensable_server();

  Operator& op_;
  Site& site_;
  const Writers* writers_ = nullptr;
  const ChunkWatch* watch_ = nullptr;
  DiskSizes ordered_;  // for the next machine; empty: they are drawn
};

}  // namespace gfs::sim::full_disks
