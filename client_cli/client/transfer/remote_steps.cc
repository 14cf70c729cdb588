#include "client_cli/client/transfer/remote_steps.h"

#include "client_cli/client/transfer/small_files.h"
#include "client_cli/client/transfer/target/cluster_target.h"
#include "client_cli/client/transfer/target/descriptions.h"
#include "client_cli/client/transfer/transfer.h"

namespace gfs::transfer {

namespace {

// `replace`: a new link replaces an existing file or link.
Steps remote_steps(bool replace) {
  Steps steps;
  steps.target = [](Filesystem& filesystem) { return cluster_target(filesystem, ""); };
  steps.replaces_links = replace;
  return steps;
}

}  // namespace

Steps upload_steps(bool replace, std::uint32_t replicas) {
  Steps steps = remote_steps(replace);
  steps.send = [replace, replicas](Filesystem& filesystem, ProgressSink& progress, const Step& step) {
    // A link that the caller names is followed.
    return upload(filesystem, progress, step.from, step.node.name.empty(), {step.to, replace, replicas, {}});
  };
  // Files that are stored together get the replica count of their directories.
  if (replicas > 0) return steps;
  steps.send_small = [replace](Filesystem& filesystem, ProgressSink& progress, std::vector<Step> some) {
    return upload_small(filesystem, progress, std::move(some), replace);
  };
  return steps;
}

Steps copy_steps(bool replace) {
  Steps steps = remote_steps(replace);
  steps.directory_made = copy_directory_marks;
  steps.send = [replace](Filesystem& filesystem, ProgressSink& progress, const Step& step) {
    return copy(filesystem, progress, step.from, {step.to, replace, step.node.replicas, {}});
  };
  return steps;
}

}  // namespace gfs::transfer
