#include "client_cli/transfer/route.h"

#include "client_cli/transfer/local/local_attributes.h"
#include "client_cli/transfer/paths.h"

namespace gfs::transfer {

Target& Route::target(Filesystem& filesystem) {
  if (!target_) target_ = to_disk() ? disk_target(filesystem.executor(), disk_) : cluster_target(filesystem, "");
  return *target_;
}

std::shared_ptr<Route::Group> Route::join_group(const Step& step) {
  constexpr std::uint64_t kGroupBytesMax = 2 << 20;
  if (!to_disk() || step.node.size == 0 || step.node.size > Filesystem::kSmallFile) return nullptr;
  std::shared_ptr<Group> group = last_group_.lock();
  if (!group || group->unread.size() == kPackedAtOnce || group->bytes >= kGroupBytesMax)
    last_group_ = group = std::make_shared<Group>();
  group->unread.push_back(step.from);
  group->bytes += step.node.size;
  return group;
}

// Only a link that the caller names is followed. On a disk, only a file that was listed is replaced.
Task<Moved> Route::send(Filesystem& filesystem, ProgressSink& progress, Step step, Group* group) {
  NewFile::Settings to{.name = step.to,
                       .replace = to_disk() ? step.exists : settings_.replace,
                       .replicas = settings_.kind == upload ? settings_.replicas : step.node.replicas,
                       .through_link = step.node.name.empty(),
                       .order = is_update_ ? step.node.written_ms : 0};
  if (settings_.kind == upload)
    co_return co_await copy_local(step.from, to.through_link, target(filesystem), to, progress);
  // Only a file with the replica count of its directory can be packed.
  if (!to_disk() && step.node.size <= Filesystem::kSmallFile) {
    const Result<bus::GetPolicy::Reply> policy = co_await filesystem.policy(parent_of(step.to)).outcome();
    if (policy && std::cmp_equal(policy->effective.replicas, to.replicas)) to.replicas = 0;
  }
  if (group != nullptr) {
    const Semaphore::Held turn = co_await group->turn.take(1);
    if (!group->unread.empty()) group->files = co_await read_packed(filesystem, std::exchange(group->unread, {}));
  }
  const auto packed = group != nullptr ? group->files.extract(step.from) : PackedFiles::node_type();
  if (!packed || packed.mapped().info.incomplete) {
    using client::Accept;
    const Accept accept = settings_.accept == Accept::growing && to.replace ? Accept::closed : settings_.accept;
    co_return co_await copy_remote(filesystem, step.from, target(filesystem), to, progress, accept, settings_.lost);
  }
  const auto& [info, bytes] = packed.mapped();
  to.attributes = attributes_here(attributes_of(info), FileType::file);
  const std::unique_ptr<NewFile> file = co_await target(filesystem).create(std::move(to));
  co_await file->append(0, bytes);
  co_await file->finish();
  progress.add(bytes.size());
  co_return Moved{.bytes = bytes.size()};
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
