#include "master/queues/state/queue_ops.h"

#include "base/mutant.h"
#include "master/state/event_builder.h"
#include "master/state/state_update.h"

namespace gfs::master {

std::uint32_t needed_level(const TakeRecordsOp& op) { return !op.settled.empty() || op.tries > 1 ? 2 : 1; }

Result<> precheck(const MasterState& state, const TakeRecordsOp& op) {
  Result<> named = ConsumerGroups::check(op.group, op.range);
  return named ? state.check_file(op.inode) : std::move(named);
}

Decision apply_op(StateUpdate& update, const TakeRecordsOp& op) {
  Result<> possible = precheck(update.state, op);
  if (!possible) return refusal(std::move(possible).error());
  const auto limits =
      update.state.level() >= kLevelOfFileJobs ? ConsumerGroups::Limits::wide : ConsumerGroups::Limits::released;
  update.tables.groups.settle(op.inode, op.group, op.member, op.done);
  update.tables.groups.settle(op.inode, op.group, {op.settled, op.member, op.until}, update.now, limits);
  Result<> taken;
  if (op.range.from == op.range.to) {
    taken = update.tables.groups.make(op.inode, op.group, update.state.index(),
                                      [&](InodeId inode) { return update.state.check_file(inode).has_value(); });
  } else {
    taken = update.tables.groups.take(op.inode, op.group, {op.range, op.member, op.until, op.tries}, op.generation,
                                      update.now, limits);
  }
  return taken ? Decision() : refusal(std::move(taken).error());
}

Result<> precheck(const MasterState& state, const TakeFilesOp& op) {
  for (const Result<>& valid : {ConsumerGroups::check(op.group, {}), check_match_pattern(op.match)}) {
    if (!valid) return valid;
  }
  if (op.member.nil() || op.count > bus::TakeFiles::kCountMax || op.first >= UINT64_MAX - op.count)
    return fail(Code::invalid_argument, "a member needs an id, and takes at most {} jobs", bus::TakeFiles::kCountMax);
  const Namespace& names = state.names();
  if (names.inode(op.inode) == nullptr || !is_live(names, op.inode))
    return fail(Code::not_found, "the directory of the group {} was removed", op.group);
  if (names.inode(op.inode)->type != FileType::directory)
    return fail(Code::not_a_directory, "{} is not a directory", names.name_of(op.inode));
  if (Result<> changeable = names.check_changeable(op.inode); !changeable) return changeable;
  const DirectoryGroup* group = state.directory_groups().find({op.inode, op.group});
  if (group == nullptr && state.directory_groups().all().size() >= ConsumerGroups::kMost)
    return fail(Code::too_large, "there are already {} groups on directories, which is the limit",
                ConsumerGroups::kMost);
  if (group == nullptr || group->match() == op.match) return {};
  const auto files = [](const std::string& match) { return match.empty() ? "all files" : "the pattern " + match; };
  return fail(Code::invalid_argument, "the group {} on {} is for {}; use another group for {}", op.group,
              names.name_of(op.inode), files(group->match()), files(op.match));
}

Decision apply_op(StateUpdate& update, const TakeFilesOp& op) {
  if (Result<> possible = precheck(update.state, op); !possible) return refusal(std::move(possible).error());
  const DirectoryGroups::Key key{op.inode, op.group};
  DirectoryGroup* group = update.tables.directory_groups.find(key);
  if (group == nullptr) {
    group = &update.tables.directory_groups.create(key, DirectoryGroup(op.match, update.state.index()));
    if (!op.from_now) update.arrivals().add_existing(op.inode, *group);
  }
  group->settle({op.settled, op.member, op.until}, update.now);
  const DirectoryGroup::Describe by_ctime = [&](InodeId file) {
    const Inode* inode = update.names.inode(file);
    const std::int64_t ctime_ns = inode != nullptr && !MUTANT("file_versions_share_id") ? inode->ctime_ns : 0;
    return fmt::format("{} {}", ctime_ns, covered_path(update.names, op.inode, *group, file));
  };
  const bool by_stamp = update.tables.level >= kLevelOfRestorePoints && !MUTANT("file_versions_share_id");
  group->take({op.member, op.first, op.count, op.until}, update.now, by_stamp ? nullptr : by_ctime);
  return {};
}

Result<> precheck(const MasterState& state, const RemoveGroupOp& op) {
  if (state.directory_groups().find({op.inode, op.group}) != nullptr) return {};
  if (state.groups().find(op.inode, op.group) != nullptr) return {};
  return fail(Code::not_found, "{} has no group {}", state.names().name_of(op.inode), op.group);
}

Decision apply_op(StateUpdate& update, const RemoveGroupOp& op) {
  Result<> there = precheck(update.state, op);
  if (!there) return refusal(std::move(there).error());
  update.tables.groups.remove(op.inode, op.group);
  update.tables.directory_groups.remove({op.inode, op.group});
  return {};
}

void report(EventBuilder& events, const RemoveGroupOp& op, const Decision&) {
  events.add_for_audit("group.removed", events.state().names().path_of(op.inode), op.group);
}

}  // namespace gfs::master
