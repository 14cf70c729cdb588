// Decides which files leave a pack, and how many replicas the pack has.
//
// A pack occupies its whole length for as long as it has a file. It is emptied once at most a quarter of its bytes are in
// use, and sooner as disks fill. Otherwise it gets the replica count that most of its files have, and the other files
// move out.
//
// Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "base/disk/free_space.h"
#include "master/state/chunks/chunk.h"
#include "master/state/packs/pack_ops.h"

namespace gfs::master {

struct PackedFile {
  InodeId inode;
  ChunkPart part;
  std::uint32_t replicas = 0;
};

struct PackPlan {
  // Each entry becomes a new pack, or an ordinary chunk if it has one part.
  std::vector<std::vector<RepackOp::Part>> moves;
  std::uint32_t goal = 0;  // once these files have moved; 0 if no file remains
  std::uint64_t used = 0;  // bytes that files have, before any move
};

// A pack on such a disk is emptied if at most this many quarters of it are in use.
std::uint32_t sparse_quarters_on(const FreeSpace& disk);
// `files`: all files that have a part of the pack. `length`: of the pack's chunk.
PackPlan plan_pack(const std::vector<PackedFile>& files, std::uint64_t length, std::uint32_t sparse_quarters);

}  // namespace gfs::master
