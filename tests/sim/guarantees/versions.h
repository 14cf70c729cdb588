// Writers that reuse their files, for the checkers of docs/design/versions.md. `mount` shows kDirectory.
#pragma once

#include "tests/sim/guarantees/feature.h"
#include "tests/sim/guarantees/stage.h"
#include "tests/sim/mount/system_calls.h"

namespace gfs::sim::guarantees {

// `versions`: a confirmed read has the bytes of one version, and only a rewrite makes it fail with a conflict.
std::unique_ptr<Feature> rewritten_files(Stage& stage, mounts::SystemCalls& mount);
// `uploads`: two groups that settle process every final content and no open file, one job for each path at a time. Then
// the file is removed.
std::unique_ptr<Feature> settling_uploads(Stage& stage, mounts::SystemCalls& mount);
// `removals`: no write that was acknowledged to a writer without a claim ends in the trash unprocessed. Such a writer fails
// only if its file is removed, and a file from the trash is writable again.
std::unique_ptr<Feature> unclaimed_writes(Stage& stage);
// `splits`: the splits of a file give each of its lines or records once, and nothing that has changed since the plan.
std::unique_ptr<Feature> split_files(Stage& stage);

}  // namespace gfs::sim::guarantees
