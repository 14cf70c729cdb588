// Decides which files leave a pack, and how many replicas the pack has.
//
// A pack occupies its whole length for as long as it has a file. It is emptied once at most a quarter of its bytes are in
// use. Otherwise it gets the replica count that most of its files have, and the other files move out.
//
// Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "master/chunks/chunk.h"

namespace gfs::master {

struct PackedFile {
  InodeId inode;
  ChunkPart part;
  std::uint32_t replicas = 0;
};

struct PackPlan {
  std::vector<std::vector<InodeId>> moves;  // each entry is a file and its copies in snapshots
  std::uint32_t goal = 0;                   // once these files have moved; 0 if no file remains
};

// `files`: all files that have a part of the pack. `length`: of the pack's chunk.
PackPlan plan_pack(const std::vector<PackedFile>& files, std::uint64_t length);

}  // namespace gfs::master
