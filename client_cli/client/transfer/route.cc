#include "client_cli/client/transfer/route.h"

#include "client_cli/client/transfer/local/local_attributes.h"
#include "client_cli/client/transfer/paths.h"
#include "client_cli/client/transfer/target/cluster_target.h"
#include "client_cli/client/transfer/target/disk_target.h"
#include "client_cli/client/whole/version_watch.h"

namespace gfs::transfer {

Target& Route::target(Filesystem& filesystem) {
  if (!target_) target_ = to_disk() ? disk_target(filesystem.executor(), disk_) : cluster_target(filesystem, "");
  return *target_;
}

void Route::form_groups(const std::vector<const Step*>& files) {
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

Task<std::optional<PackedFile>> Route::take_from_group(Filesystem& filesystem, std::string path) {
  const auto member = groups_.extract(path);
  if (!member) co_return std::nullopt;
  Group& group = *member.mapped();
  const Semaphore::Held turn = co_await group.turn.take(1);
  if (!group.unread.empty()) group.files = co_await read_packed(filesystem, std::exchange(group.unread, {}));
  auto file = group.files.extract(path);
  if (!file) co_return std::nullopt;
  co_return std::move(file.mapped());
}

// Only a link that the caller names is followed. On a disk, only a file that was listed is replaced.
Task<Moved> Route::send(Filesystem& filesystem, ProgressSink& progress, Step step) {
  NewFile::Settings to{.name = step.to,
                       .replace = to_disk() ? step.exists : settings_.replace,
                       .replicas = settings_.kind == upload ? settings_.replicas : step.node.replicas,
                       .through_link = step.node.name.empty(),
                       .order = is_update_ ? step.node.written_ms : 0};
  if (settings_.kind == upload)
    co_return co_await copy_local(step.from, to.through_link, target(filesystem), to, progress);
  if (!to_disk() &&
      step.node.size <= Filesystem::kSmallFile) {  // only a file with the replica count of its directory can be packed
    const Result<bus::GetPolicy::Reply> policy = co_await filesystem.policy(parent_of(step.to)).outcome();
    if (policy && std::cmp_equal(policy->effective.replicas, to.replicas)) to.replicas = 0;
  }
  const std::optional<PackedFile> packed = co_await take_from_group(filesystem, step.from);
  if (!packed) co_return co_await copy_remote(filesystem, step.from, target(filesystem), to, progress, settings_.lost);
  to.attributes = attributes_here(attributes_of(packed->info), FileType::file);
  const std::unique_ptr<NewFile> file = co_await target(filesystem).create(std::move(to));
  co_await file->append(0, packed->bytes);
  co_await file->finish();
  progress.add(packed->bytes.size());
  co_return Moved{.bytes = packed->bytes.size(),
                  .warning = std::string(packed->info.incomplete ? client::VersionWatch::kWasWritten : "")};
}

// A local source has no order. A copy in the cluster has an order of its own, from the same clock as its source's.
bool Route::is_outdated(const Step& step, const Node& there) const {
  if (step.node.written_ms == 0) return false;
  if (!to_disk()) return step.node.written_ms > there.written_ms;
  const std::int64_t recorded = stored_order(step.to);
  return recorded != 0 && recorded != step.node.written_ms;
}

Result<Alias> Route::find_alias(const Step& step) {
  Result<std::string> listed = to_disk() ? aliases_.find(step.to) : std::string();
  if (!listed) return fail(std::move(listed));
  if (listed->empty()) return Alias{};
  const std::string twin = join(parent_of(step.from), base_name(*listed));
  const Result<FileInfo> found = host_.run<FileInfo>([&](Filesystem& filesystem) { return filesystem.stat(twin); });
  if (found)
    return fail(Code::already_exists, "{} and {} cannot both be copied: the target ignores case", twin, step.from);
  if (found.error().code != Code::not_found) return fail(found.error());
  Result<Tree> tree = local_target(step.to, false, settings_.stop);
  if (!tree) return fail(std::move(tree));
  if ((*tree)->current() == nullptr) return Alias{};
  return Alias{std::move(*listed), std::move(*tree)};
}

}  // namespace gfs::transfer
