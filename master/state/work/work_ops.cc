#include "master/state/work/work_ops.h"

#include "master/state/event_builder.h"
#include "master/state/state_update.h"

namespace gfs::master {

namespace {

constexpr std::int64_t kDeadLettersInReportMax = 1 << 20;

bool is_possible_change(const ServiceChange& change) {
  return change.presence <= WorkService::Presence::missing && change.due <= bus::kWorkPeriodMaxMs &&
         change.missing_since >= 0 && change.missing_since <= MasterState::kShownMax;
}

}  // namespace

Result<> precheck(const MasterState& state, const SetExpectedOp& op) {
  if (op.every != 0 && (op.every < 1000 || op.every > bus::kWorkPeriodMaxMs))
    return fail(Code::invalid_argument, "writes can be expected within a time from 1 second to 366 days");
  Result<InodeId> directory = state.names().find(op.path);
  if (!directory) return fail(std::move(directory));
  if (state.names().inode(*directory)->type != FileType::directory)
    return fail(Code::not_a_directory, "{} is not a directory: writes are expected below one", op.path);
  if (Result<> changeable = state.names().check_changeable(*directory); !changeable) return changeable;
  return op.every == 0 ? Result<>() : state.work().check_source(*directory, op.scope);
}

Decision apply_op(StateUpdate& update, const SetExpectedOp& op) {
  if (Result<> possible = precheck(update.state, op); !possible) return refusal(std::move(possible).error());
  update.tables.work.expect(*update.names.find(op.path), {op.every, update.now, op.scope});
  return {};
}

void report(EventBuilder& events, const SetExpectedOp& op, const Decision& /*decision*/) {
  bus::Event& event = events.add("policy.changed");
  event.path = op.path;
  event.inode = events.find(op.path);
}

Decision apply_op(StateUpdate& update, const NoteWorkOp& op) {
  WorkRecords& work = update.tables.work;
  for (const ServiceChange& change : op.services) {
    if (subject_exists(update.state, change.subject) && is_possible_change(change)) work.change(change, update.now);
  }
  for (const auto& [alarm, number] : op.raised) {
    if (subject_exists(update.state, alarm.subject) && alarm.kind <= WorkAlarm::Kind::unfinished_upgrade)
      work.raise(alarm, std::clamp<std::int64_t>(number, 0, INT64_MAX / 8));
  }
  for (const auto& [alarm, number] : op.dead_letters) {
    if (subject_exists(update.state, alarm.subject))
      work.count_dead_letters(alarm.subject, std::clamp<std::int64_t>(number, 1, kDeadLettersInReportMax));
  }
  for (const WorkAlarm& alarm : op.cleared) work.clear(alarm);
  for (const WorkSubject& subject : op.forgotten) work.forget(subject);
  return {};
}

InodeId source_directory(const Namespace& names, InodeId file) {
  const std::optional<std::string> planned = names.nameless_path(file);
  const bool is_pack =
      names.packs().contains(file) || (planned && planned->substr(planned->rfind('/')).starts_with("/.gfs-"));
  return is_pack ? InodeId() : names.directory_of(file);
}

bool subject_exists(const MasterState& state, const WorkSubject& subject) {
  using enum WorkSubject::Type;
  if (subject.type == directory) return state.names().inode(subject.inode) != nullptr;
  if (subject.type == cursor) return state.cursors().find(subject.name) != nullptr;
  if (subject.type != group) return subject.type <= gateway;
  if (state.directory_groups().find({subject.inode, subject.name}) != nullptr) return true;
  return state.groups().find(subject.inode, subject.name) != nullptr && state.names().inode(subject.inode) != nullptr;
}

}  // namespace gfs::master
