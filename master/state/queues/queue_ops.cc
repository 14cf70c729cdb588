#include "master/state/queues/queue_ops.h"

#include "base/mutant.h"
#include "master/state/event_builder.h"
#include "master/state/state_update.h"

namespace gfs::master {

namespace {

GroupRules wanted_rules(const TakeFilesOp& op) { return op.has_rules ? op.rules : rules_of_pattern(op.match); }

// Only parts that the member still has are counted, so a repeated report counts nothing.
std::uint64_t count_dead_records(const MasterState& state, const TakeRecordsOp& op) {
  const ConsumerGroup* group = state.groups().find(op.inode, op.group);
  return std::ranges::count_if(op.settled, [&](const bus::SettledRecords& part) {
    return part.dead && group != nullptr && std::ranges::any_of(group->taken, [&](const TakenRange& one) {
             return one.member == op.member && one.range.from < part.range.to && part.range.from < one.range.to;
           });
  });
}

void note_dead_letters(StateUpdate& update, InodeId inode, const std::string& group, std::uint64_t count) {
  if (count > 0 && update.rules().has_work_records)
    update.tables.work.count_dead_letters(WorkSubject::group(inode, group), count);
}

}  // namespace

Result<> precheck(const MasterState& state, const TakeRecordsOp& op) {
  Result<> named = ConsumerGroups::check(op.group, op.range);
  return named ? state.check_file(op.inode) : std::move(named);
}

Decision apply_op(StateUpdate& update, const TakeRecordsOp& op) {
  Result<> possible = precheck(update.state, op);
  if (!possible) return refusal(std::move(possible).error());
  const auto limits = update.rules().has_wide_groups ? ConsumerGroups::Limits::wide : ConsumerGroups::Limits::released;
  note_dead_letters(update, op.inode, op.group, count_dead_records(update.state, op));
  update.tables.groups.settle(op.inode, op.group, op.member, op.done);
  update.tables.groups.settle(op.inode, op.group, {op.settled, op.member, op.until}, update.now, limits);
  Result<> taken;
  const bool is_durable =
      op.stamp_limit == 0 || MUTANT("lease_outlives_its_size") ||
      (op.range.to <= update.names.inode(op.inode)->size && update.state.loss_stamp(op.inode) < op.stamp_limit);
  if (op.range.from == op.range.to || !is_durable) {
    taken = update.tables.groups.make(op.inode, op.group, update.state.index(),
                                      [&](InodeId inode) { return update.state.check_file(inode).has_value(); });
  } else {
    taken = update.tables.groups.take(op.inode, op.group, {op.range, op.member, op.until, op.tries}, op.generation,
                                      update.now, limits);
  }
  return taken ? Decision() : refusal(std::move(taken).error());
}

Result<> precheck(const MasterState& state, const TakeFilesOp& op) {
  for (const Result<>& valid : {ConsumerGroups::check(op.group, {}), check_rules(wanted_rules(op))}) {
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
  if (group == nullptr || group->rules() == wanted_rules(op)) return {};
  if (group->members().older && op.rules.has_only_matches() && group->rules() == rules_of_pattern(op.match)) return {};
  return fail(Code::invalid_argument, "the group {} on {} is for {}; use another group for {}", op.group,
              names.name_of(op.inode), rules_text(group->rules()), rules_text(wanted_rules(op)));
}

Decision apply_op(StateUpdate& update, const TakeFilesOp& op) {
  if (Result<> possible = precheck(update.state, op); !possible) return refusal(std::move(possible).error());
  const DirectoryGroups::Key key{op.inode, op.group};
  DirectoryGroup* group = update.tables.directory_groups.find(key);
  if (group == nullptr) {
    group = &update.tables.directory_groups.create(key, DirectoryGroup(wanted_rules(op), update.state.index()));
    if (!op.from_now) update.arrivals().add_existing(op.inode, *group);
  }
  if (op.remove) group->members().remove = true;
  if (!op.has_rules && update.rules().has_versions) group->members().older = true;
  const std::function path_of = [&](InodeId file) { return covered_path(update.names, op.inode, *group, file); };
  const std::uint64_t dead_before = group->marked(DirectoryGroup::Mark::dead).size();
  group->settle({op.settled, op.member, op.until}, update.now, op.remove ? path_of : nullptr);
  if (const std::uint64_t dead = group->marked(DirectoryGroup::Mark::dead).size(); dead > dead_before)
    note_dead_letters(update, op.inode, op.group, dead - dead_before);
  const auto by_ctime = [&](InodeId file) {
    const Inode* inode = update.names.inode(file);
    const std::int64_t ctime_ns = inode != nullptr && !MUTANT("file_versions_share_id") ? inode->ctime_ns : 0;
    return fmt::format("{} {}", ctime_ns, path_of(file));
  };
  const bool by_stamp = update.rules().stamps_arrivals && !MUTANT("file_versions_share_id");
  group->take({op.member, op.first, op.count, op.until}, update.now,
              by_stamp ? DirectoryGroup::Describe{.path = path_of} : DirectoryGroup::Describe{.content = by_ctime});
  return {};
}

Decision apply_op(StateUpdate& update, const RetryFilesOp& op) {
  const bus::RetryFiles& ask = op.request;
  DirectoryGroup* group = update.tables.directory_groups.find({ask.inode, ask.group});
  if (group == nullptr)
    return refusal(Code::not_found, fmt::format("{} has no group {}", update.names.name_of(ask.inode), ask.group));
  Decision decision;
  const auto retry = [&](InodeId file) {
    if (!update.state.check_file(file) || group->is_pending(file) ||
        covered_path(update.names, ask.inode, *group, file).empty())
      return;
    update.arrivals().offer(*group, file);
    decision.files += group->is_pending(file) ? 1 : 0;
  };
  const InodeSet& dead = group->marked(DirectoryGroup::Mark::dead);
  for (InodeId file = dead.next_after({}); ask.marked && file.value != 0; file = dead.next_after(file)) retry(file);
  for (const std::string& path : ask.paths) {
    if (group->members().older) retry(update.names.find(path).value_or(InodeId()));
  }
  return decision;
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
  update.tables.work.forget(WorkSubject::group(op.inode, op.group));
  return {};
}

void report(EventBuilder& events, const RemoveGroupOp& op, const Decision&) {
  events.add_for_audit("group.removed", events.state().names().path_of(op.inode), op.group);
}

}  // namespace gfs::master
