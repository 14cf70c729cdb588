// The feature `mirrors`: one mirror follows the files of all other features, and another is fetched after a restore.
//
// `mirror`: in the end, the first has every file with its bytes. The fetch brings back the version that the second had,
// although each has an earlier mtime than the one before, and leaves a file alone that was written after the restore.
#pragma once

#include "tests/sim/guarantees/feature.h"

namespace gfs::sim::guarantees {

std::unique_ptr<Feature> mirrored_files(Stage& stage);

}  // namespace gfs::sim::guarantees
