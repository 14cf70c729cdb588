// PendingCopy: a copy of a tree that is being built in steps, and has no name yet (master/state/stepwise_copy.h).
//
// Pure: part of the state that the log rebuilds. Owned by Namespace, which has the inodes and entries of the copy.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/id.h"
#include "base/result.h"
#include "base/time.h"

namespace gfs::master {

// What a client or a schedule has asked for.
struct CopyRequest {
  std::string source, target;  // as in SnapshotOp
  bool named = false;
  RequestId id = {};                   // under which the result is recorded; nil: none
  std::uint32_t digest = 0;            // of the request
  WallMs every = 0;                    // the interval of the source's schedule that gets the snapshot; 0: none
  std::vector<std::string> only = {};  // as in SnapshotOp; never in a pending copy
};

struct PendingCopy {
  // A directory of the source whose inode is copied, but perhaps not all of its entries.
  struct OpenDirectory {
    InodeId copy;
    std::string after = {};  // the entries up to this name are copied
  };

  CopyRequest request;
  WallMs time = 0;           // of the moment that the copy shows, by the wall clock
  InodeId head;              // of the copy. Inodes with this number or a higher one were created after that moment
  std::uint64_t chunks = 0;  // that the copy has so far
  std::map<InodeId, OpenDirectory> open;  // by the inode of the source
  std::vector<InodeId> stack;             // the same directories; the next step continues with the last one
  std::set<InodeId> moved;                // inodes that got a name in an open directory after that moment

  // The pieces for a checkpoint, in order.
  std::vector<std::string> freeze() const;
  // Adds the next of these pieces; malformed.
  static Result<> load(std::string_view piece, std::optional<PendingCopy>& copy);
  std::string dump() const;
};

}  // namespace gfs::master
