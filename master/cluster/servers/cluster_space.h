// ClusterSpace: summarizes the free space of the servers that are up.
//
// It measures whether enough servers have space for a new chunk, rather than the total. For example, one full disk out
// of three does not block writers. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>

#include "master/cluster/servers/server_table.h"

namespace gfs::master {

struct ClusterSpace {
  std::uint32_t full = 0, nearly_full = 0;      // servers
  bool no_chunk_fits = false, few_fit = false;  // too few servers for a new chunk are not full, or not nearly full
  std::uint64_t due_from_trash = 0;             // bytes of files to purge from the trash, without replication
  // Writers have room, but new chunks are about to lack a replica: the bytes that each of these servers must free.
  std::map<ServerId, std::uint64_t> due_for_replicas;
};

// `needed` is the minimum number of servers for a new chunk, and `replicas` the desired number. `deleted` is the most
// that a server could free, and `expected` what each will have received before a purge takes effect, in bytes. The
// `spared` servers get no chunks.
ClusterSpace measure_space(const ServerTable& servers, std::size_t needed, std::size_t replicas, std::uint64_t deleted,
                           Instant now, std::uint64_t expected, const std::set<ServerId>& spared);

}  // namespace gfs::master
