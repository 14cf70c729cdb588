#include "client_cli/client/transfer/downloads.h"

#include "client_cli/client/transfer/local/local_attributes.h"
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
    return send(filesystem, progress, step, salvages);
  };
  steps.expect = [this](const std::vector<const Step*>& files) { form_groups(files); };
  steps.find_alias = [this](const Step& step) { return find_alias(step); };
  return steps;
}

void Downloads::form_groups(const std::vector<const Step*>& files) {
  constexpr std::uint64_t kGroupBytesMax = 2 << 20;
  groups_.clear();
  std::shared_ptr<Group> group;
  for (const Step* step : files) {
    if (step->node.size == 0 || step->node.size > Filesystem::kSmallFile) continue;
    if (!group || group->unread.size() == kPackedAtOnce || group->bytes >= kGroupBytesMax)
      group = std::make_shared<Group>();
    group->unread.push_back(step->from);
    group->bytes += step->node.size;
    groups_[step->from] = group;
  }
}

Task<std::optional<PackedFile>> Downloads::take_from_group(Filesystem& filesystem, std::string path) {
  const auto member = groups_.extract(path);
  if (!member) co_return std::nullopt;
  Group& group = *member.mapped();
  const Semaphore::Held turn = co_await group.turn.take(1);
  if (!group.unread.empty()) group.files = co_await read_packed(filesystem, std::exchange(group.unread, {}));
  auto file = group.files.extract(path);
  if (!file) co_return std::nullopt;
  co_return std::move(file.mapped());
}

Task<Moved> Downloads::send(Filesystem& filesystem, ProgressSink& progress, Step step, bool salvages) {
  // Only a link that the caller names is followed, and only a file that was listed is replaced.
  const LocalTarget::Onto onto{step.exists, step.node.name.empty()};
  const std::optional<PackedFile> file = co_await take_from_group(filesystem, step.from);
  if (!file && salvages) co_return co_await salvage(filesystem, progress, step.from, step.to, onto, arrivals_, &lost_);
  if (!file) co_return co_await download(filesystem, progress, step.from, step.to, onto, arrivals_);
  const bus::Attributes attributes = attributes_here(attributes_of(file->info), file->info.type);
  LocalTarget target = co_await LocalTarget::begin(std::move(step.to), onto, attributes);
  co_await target.write(file->bytes.view());
  co_await target.end();
  arrivals_.add(std::move(target));
  progress.add(file->bytes.size());
  co_return Moved{.bytes = file->bytes.size()};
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
