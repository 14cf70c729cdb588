#include "client_cli/client/transfer/downloads.h"

#include "client_cli/client/transfer/paths.h"
#include "client_cli/client/transfer/target/disk_target.h"

namespace gfs::transfer {

Steps Downloads::steps(bool salvages) {
  Steps steps;
  steps.target = [this](Filesystem& filesystem) {
    return disk_target(filesystem.executor(), std::make_shared<DiskTree>(stop_));
  };
  steps.open_directory = open_directory;
  steps.sync_directories = force_directories;
  steps.settle = [this] { return arrivals_.appear(); };
  steps.send = [this, salvages](Filesystem& filesystem, ProgressSink& progress, const Step& step) {
    // Only a link that the caller names is followed, and only a file that was listed is replaced.
    const LocalTarget::Onto onto{step.exists, step.node.name.empty()};
    if (!salvages) return download(filesystem, progress, step.from, step.to, onto, arrivals_);
    return salvage(filesystem, progress, step.from, step.to, onto, arrivals_, &lost_);
  };
  steps.find_alias = [this](const Step& step) { return find_alias(step); };
  return steps;
}

Result<Alias> Downloads::find_alias(const Step& step) {
  Result<std::string> listed = aliases_.find(step.to);
  if (!listed) return fail(std::move(listed));
  if (listed->empty()) return Alias{};
  const std::string twin = join(parent_of(step.from), base_name(*listed));
  const Result<FileInfo> found = host_.run<FileInfo>([&](Filesystem& filesystem) { return filesystem.stat(twin); });
  if (found)
    return fail(Code::already_exists, "{} and {} cannot both be copied: the target ignores case", twin, step.from);
  if (found.error().code != Code::not_found) return fail(found.error());
  Result<Tree> tree = local_target(step.to, false, stop_);
  if (!tree) return fail(std::move(tree));
  if ((*tree)->current() == nullptr) return Alias{};
  return Alias{std::move(*listed), std::move(*tree)};
}

}  // namespace gfs::transfer
