#include "master/state/namespace/rules.h"

#include <algorithm>

#include "master/state/namespace/hard_links.h"
#include "master/state/namespace/path.h"

namespace gfs::master {

namespace {

// A change that does not increase the usage is always allowed.
bool exceeds(std::int64_t quota, std::uint64_t used, std::uint64_t more, std::uint64_t less) {
  if (quota < 0 || more <= less) return false;
  const auto most = static_cast<std::uint64_t>(quota);
  return used > most || more - less > most - used;
}

void note_quota_refusal(const Namespace& names, const DirectoryPolicies::Refusal& refusal) {
  if (names.policies().on_refusal) names.policies().on_refusal(refusal);
}

InodeId quota_directory(const Namespace& names, InodeId name) {
  return names.nameless_path(name) ? names.directory_of(name) : names.inode(name)->parent;
}

KeepRule inherited_keep_rule(const Namespace& names, InodeId name) {
  for (InodeId at = name; at.value != 0 && at != names.snapshots().directory(); at = names.inode(at)->parent) {
    if (const Retention::Rule* rule = names.retention().rule(at)) return {*rule, at};
  }
  return {};
}

}  // namespace

bus::Policy effective_policy(const Namespace& names, InodeId directory) {
  bus::Policy policy;
  if (names.policies().empty()) return policy;
  auto inherit = [](std::int64_t& rule, std::int64_t above) {
    if (rule == bus::Policy::kInherit) rule = above;
  };
  if (const bus::Policy* own = names.policies().find(directory)) policy = *own;
  while (directory != Namespace::kRoot && directory.value != 0) {
    directory = names.inode(directory)->parent;
    const bus::Policy* above = names.policies().find(directory);
    if (above == nullptr) continue;
    inherit(policy.replicas, above->replicas);
    inherit(policy.minimum_for_writing, above->minimum_for_writing);
    inherit(policy.ack, above->ack);
    inherit(policy.trash_ms, above->trash_ms);
  }
  return policy;
}

WallMs longest_trash_rule(const Namespace& names, InodeId top) {
  WallMs longest = 0;
  (void)names.policies().all([&](InodeId directory) {
    const WallMs rule = names.policies().find(directory)->trash_ms;
    if (rule > longest && names.is_within(directory, top)) longest = rule;
    return true;
  });
  return longest;
}

Result<> change_policy(Namespace& names, InodeId directory, const bus::Policy& change) {
  if (names.inode(directory)->type != FileType::directory)
    return fail(Code::not_a_directory, "{} is a file: only directories have this policy", names.name_of(directory));
  Result<> sense = check_policy(change);
  if (!sense) return sense;
  return names.policies().change(directory, change);
}

Result<> check_quota(const Namespace& names, InodeId directory, const Usage& more, const Usage& less, InodeId from,
                     const Usage& gone, InodeId growing) {
  if (names.policies().empty()) return {};
  std::vector<InodeId> above;
  for (InodeId at = from; at.value != 0; at = names.inode(at)->parent) above.push_back(at);
  for (InodeId at = directory; at.value != 0; at = names.inode(at)->parent) {
    if (std::ranges::find(above, at) != above.end()) return {};
    const bus::Policy* policy = names.policies().find(at);
    if (policy == nullptr) continue;
    Usage used = names.usage(at);
    used -= gone;
    if (exceeds(policy->quota_files, used.names(), more.names(), less.names())) {
      note_quota_refusal(names, {directory, at, true, more.names() - less.names()});
      return fail(Code::quota_exceeded, "{} may hold {} files and directories, has {}, and would get {} more",
                  names.name_of(at), policy->quota_files, used.names(), more.names() - less.names());
    }
    if (exceeds(policy->quota_bytes, used.stored(), more.stored(), less.stored())) {
      note_quota_refusal(names, {directory, at, false, more.stored() - less.stored(), growing});
      return fail(Code::quota_exceeded, "{} may hold {} bytes, has {}, and would get {} more", names.name_of(at),
                  policy->quota_bytes, used.stored(), more.stored() - less.stored());
    }
  }
  return {};
}

Result<> check_growth(const Namespace& names, InodeId file, std::uint64_t before, std::uint64_t after) {
  return check_storing(names, file, after - std::min(after, before));
}

Result<> check_storing(const Namespace& names, InodeId file, std::uint64_t more) {
  if (names.policies().empty()) return {};
  for (const InodeId name : names.names_of(file)) {
    if (Result<> room = check_quota(names, quota_directory(names, name), {.bytes = more}, {}, {}, {}, name); !room)
      return room;
  }
  return {};
}

std::optional<std::uint64_t> quota_room(const Namespace& names, InodeId file) {
  std::optional<std::uint64_t> room;
  if (names.policies().empty()) return room;
  for (const InodeId name : names.names_of(file)) {
    for (InodeId at = quota_directory(names, name); at.value != 0; at = names.inode(at)->parent) {
      const bus::Policy* policy = names.policies().find(at);
      if (policy == nullptr || policy->quota_bytes < 0) continue;
      const auto most = static_cast<std::uint64_t>(policy->quota_bytes);
      room = std::min(room.value_or(most), most - std::min(most, names.usage(at).stored()));
    }
  }
  return room;
}

Result<> check_upload_growth(const Namespace& names, InodeId file, WallMs ordinary_end) {
  const std::optional<UnfinishedFile> upload = names.policies().empty() ? std::nullopt : names.unfinished().find(file);
  if (!upload || upload->until <= ordinary_end) return {};
  const Result<InodeId> old = names.find(upload->path);
  const std::uint64_t replaced = old && names.inode(*old)->is_regular() ? names.whole(*old).stored() : 0;
  for (InodeId at = names.directory_of(file); at.value != 0; at = names.inode(at)->parent) {
    const bus::Policy* policy = names.policies().find(at);
    if (policy == nullptr || policy->quota_bytes < 0) continue;
    const std::string top = at == Namespace::kRoot ? "" : names.path_of(at);
    std::uint64_t open = 0;
    names.unfinished().walk(ordinary_end + 1, {}, [&](const UnfinishedFile& other) {
      // An upload that is older than the directory belongs to a removed one of the same name.
      if (other.inode > at && is_in(top, other.path))
        open += names.inode(other.inode)->size - names.holes().of(other.inode);
      return true;
    });
    if (exceeds(policy->quota_bytes, names.usage(at).stored(), open + 1, replaced)) {
      note_quota_refusal(names, {names.directory_of(file), at, false, open + 1 - replaced});
      return fail(Code::quota_exceeded, "the quota of {} is {} bytes; it has {}, and {} more in unfinished uploads",
                  names.name_of(at), policy->quota_bytes, names.usage(at).stored(), open);
    }
  }
  return {};
}

// A file with hard links keeps what the rule of any of its names keeps.
KeepRule keep_rule(const Namespace& names, InodeId id) {
  if (names.retention().rules().empty()) return {};
  if (const Retention::Rule* own = names.retention().rule(id)) return {*own, id};
  const auto longer = [](auto one, auto other) { return one == 0 || other == 0 ? 0 : std::max(one, other); };
  KeepRule kept = inherited_keep_rule(names, names.main_name(id));
  for (const InodeId name : names.names_of(id)) {
    if (name == names.main_name(id) || !is_live(names, name)) continue;
    const KeepRule other = inherited_keep_rule(names, name);
    const Retention::Rule both{longer(kept.rule.age, other.rule.age), longer(kept.rule.bytes, other.rule.bytes)};
    if (both != kept.rule) kept = {both, other.holder};
  }
  return kept;
}

Result<> set_retention(Namespace& names, InodeId id, std::optional<Retention::Rule> rule) {
  if (rule) return names.retention().set_rule(id, *rule);
  names.retention().remove_rule(id);
  return {};
}

void trim_head(Namespace& names, InodeId file, std::uint64_t begin) {
  (void)names.change(file);
  const std::uint64_t before = names.retention().begin(file);
  names.set_holes(file, 0);  // the caller counts them again
  names.retention().set_begin(file, begin);
  if (names.inode(file)->parent.value == 0 && names.nameless_path(file)) return;
  for (const InodeId name : names.names_of(file))
    names.shrink(names.inode(name)->parent, {.bytes = begin - before});  // may wrap, and so make it more
}

}  // namespace gfs::master
