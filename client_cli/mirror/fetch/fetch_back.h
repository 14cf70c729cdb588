// FetchBack: copies from a mirror's target into its source what the source has lost, after a restore or in a new cluster.
//
// It fetches the entries that the source lacks, and the files that are newer in the target. It destroys no version: the
// one that does not get the name is kept in kFetchKeptName. It does not change the target, and can be repeated after
// any failure.
#pragma once

#include "client_cli/mirror/options.h"
#include "client_cli/mirror/state/names.h"

namespace gfs::mirror {

// Failures of single entries are warnings, and are counted in `totals`.
Task<> fetch_back(const Options& options, Filesystem& source, Target& target, Totals& totals);

}  // namespace gfs::mirror
