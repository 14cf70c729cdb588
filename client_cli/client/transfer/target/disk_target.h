// The Target for a tree on this machine.
#pragma once

#include "base/disk/disk_workers.h"
#include "client_cli/client/transfer/target/disk_tree.h"

namespace gfs::transfer {

// `worker` has a single thread, so no other operation can come between the check of a path and its use. The target stops
// it in the end. Without a worker, each call blocks the executor's thread.
std::unique_ptr<Target> disk_target(Executor& executor, std::shared_ptr<DiskTree> tree,
                                    std::shared_ptr<DiskWorkers> worker = {});

}  // namespace gfs::transfer
