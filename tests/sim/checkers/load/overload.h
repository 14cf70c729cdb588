// Overload checker: without a fault, load only makes a cluster slower. No operation fails, the masters treat no server
// or leader as failed, and bytes are not sent repeatedly.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/cluster/master_log.h"

namespace gfs::sim {

struct Reactions {
  std::uint64_t reconfigurations = 0;  // new versions of chunks, for any reason
  // Members that were dropped from a chunk or left out of a new chunk. A completed move to another server is not listed.
  std::vector<std::string> drops = {};
  std::vector<std::string> incidents = {};  // suspected or lost servers, new leaders, and daemons that exited
};
// Finds the reconfigurations and the drops.
Reactions reactions_in_log(const MasterLogs& logs, std::uint64_t chunk_size);

// The traffic of all machines during the overload.
struct WireUse {
  std::uint64_t sent = 0;
  std::uint64_t idle = 0;    // the bytes that the cluster sends in the same time without load
  std::uint64_t useful = 0;  // each written byte once for each replica, and each read or repaired byte once
  std::uint64_t operations = 0, records = 0;  // they get an allowance for their requests and replies

  double per_useful_byte() const;
  std::uint64_t allowed() const;
};

// Returns at most one violation of each kind. `failures` describes the operations that failed.
std::vector<std::string> check_overload(const std::vector<std::string>& failures, const Reactions& reactions,
                                        const WireUse& wire);

}  // namespace gfs::sim
