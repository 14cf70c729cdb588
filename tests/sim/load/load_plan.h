// LoadPlan: the hardware, the clients and the offered load that a seed of the load simulation draws.
//
// Each client starts `rounds` equal jobs, evenly spread over `period`, whether or not its earlier jobs have ended. A slow
// cluster therefore does not reduce the offered load.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/load/load_cluster.h"

namespace gfs::sim {

enum class LoadKind : std::uint8_t { uploads, writes, large_records, small_records, reads, small_files };
const std::string& name_of(LoadKind kind);

// The words that fix a choice of the seed, for --traits and for a mutant's Plan::procedures.
std::set<std::string> load_traits();

struct LoadPlan {
  struct Client {
    LoadCluster::ClientOptions place;
    LoadKind kind = LoadKind::uploads;
    std::uint64_t piece = 1 << 20;  // the size of one write, record or file
    std::uint64_t job_bytes = 0;
  };

  std::string bottleneck;
  LoadCluster::Options cluster;
  std::vector<Client> clients;
  Duration period{};
  unsigned rounds = 1;
  std::uint64_t repair_bytes = 0;  // they get a third replica during the overload
  bus::AckMode ack = bus::AckMode::all;

  // The time that the busiest link, disk or CPU needs for all jobs and the repair, if only their bytes take time.
  double ideal_seconds() const;
  // The same estimate for the bytes per second that one client can write to one chunk.
  std::uint64_t write_rate() const;
  // As in WireUse.
  std::uint64_t useful_bytes() const;
  std::string text() const;
};

// Uses the seed, the keys and the traits (Plan::procedures) of the plan.
LoadPlan make_load_plan(const Plan& plan);

}  // namespace gfs::sim
