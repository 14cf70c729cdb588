// ClusterSpace: how much room the servers that are up have together.
//
// What counts is whether a new chunk finds the servers it needs, not the sum: one full disk of three stops no writer.
// Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "master/servers/server_table.h"

namespace gfs::master {

struct ClusterSpace {
  std::uint32_t full = 0, nearly_full = 0;      // servers
  bool no_chunk_fits = false, few_fit = false;  // of the servers that a new chunk needs, too few have (enough) room
  std::uint64_t due_from_trash = 0;             // bytes of files, each counted once
  // Writers have room, but new chunks are about to lack a replica: the bytes that each of these servers must free.
  std::map<ServerId, std::uint64_t> due_for_replicas;
};

// `needed`: servers that a new chunk needs; `replicas`: that it gets. `deleted`: the most bytes that a server could free.
ClusterSpace measure_space(const ServerTable& servers, std::size_t needed, std::size_t replicas, std::uint64_t deleted,
                           Instant now);

}  // namespace gfs::master
