// The rules that apply at a place in the tree: policies, quotas and retention.
//
// Pure.
#pragma once

#include <optional>

#include "master/state/namespace/namespace.h"

namespace gfs::master {

// The policy for the entries of a directory. Each field comes from the nearest directory on the way up that sets it, or
// is kInherit. The quotas are the directory's own.
bus::Policy effective_policy(const Namespace& names, InodeId directory);
// Returns the longest trash period that a directory at or below `top` has set, or 0.
WallMs longest_trash_rule(const Namespace& names, InodeId top);
// not_a_directory, too_large, and the errors of check_policy().
Result<> change_policy(Namespace& names, InodeId directory, const bus::Policy& change);

// quota_exceeded, naming the directory, if a quota on the way up does not allow `more` after `less` has gone. For a move,
// `from` is the old parent: directories above both places hold the tree already and are not checked.
// `gone` is about to be removed from `directory`. Unlike `less`, it does not excuse a quota that stays exceeded.
Result<> check_quota(const Namespace& names, InodeId directory, const Usage& more, const Usage& less = {},
                     InodeId from = {}, const Usage& gone = {}, InodeId growing = {});

// The same check for each name of a file that grows from `before` to `after` bytes.
Result<> check_growth(const Namespace& names, InodeId file, std::uint64_t before, std::uint64_t after);

// The same for this many more stored bytes.
Result<> check_storing(const Namespace& names, InodeId file, std::uint64_t more);
// The bytes that the fullest quota of a file has left; nothing if no quota limits its bytes.
std::optional<std::uint64_t> quota_room(const Namespace& names, InodeId file);

// The same check for one more byte of a multipart upload. The open uploads below a quota count against it here, except for the
// size of the file that this one is going to replace. They are the unfinished files that are kept beyond `ordinary_end`.
Result<> check_upload_growth(const Namespace& names, InodeId file, WallMs ordinary_end);

// The retention rule that applies to a file or directory, and the inode on which it was set; {0}: there is no rule.
struct KeepRule {
  Retention::Rule rule;
  InodeId holder;
};
KeepRule keep_rule(const Namespace& names, InodeId id);
// Removes the rule if none is given. invalid_argument, too_large.
Result<> set_retention(Namespace& names, InodeId id, std::optional<Retention::Rule> rule);
// Records that the file's bytes before `begin` are deleted. They no longer count as usage.
void trim_head(Namespace& names, InodeId file, std::uint64_t begin);

}  // namespace gfs::master
