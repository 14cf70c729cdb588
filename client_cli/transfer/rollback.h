// Rolls an existing tree back to a snapshot, in place.
//
// Directories that both sides have keep their inodes, and so their policies, consumer groups, mirrors and mounts. Each file is
// replaced atomically, and goes to the trash. No data is copied. The tree as a whole does not change atomically, and an
// interrupted rollback can be repeated.
#pragma once

#include <functional>
#include <string>

#include "client_cli/transfer/target/target.h"

namespace gfs::transfer {

struct Rollback {
  std::string source, target;
  bool remove = false;                           // the entries that the snapshot lacks
  std::function<void(const std::string&)> warn;  // of each entry that fails, and of lost policies and groups

  // A tree that only one side has counts as one entry.
  struct Totals {
    std::uint64_t restored = 0, removed = 0, kept = 0, failed = 0;
  };
};

Task<Rollback::Totals> roll_back(Filesystem& filesystem, Rollback rollback);

}  // namespace gfs::transfer
