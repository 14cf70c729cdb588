#include "master/state/ops/name_ops.h"

#include "bus/messages/client/master.h"
#include "master/namespace/naming.h"
#include "master/namespace/removal.h"
#include "master/namespace/uploads.h"
#include "master/state/event_builder.h"
#include "master/state/state_update.h"

namespace gfs::master {

Result<> precheck(const MasterState& state, const CreateFileOp& op) { return check_create(state.names(), op.path); }

Decision apply_op(StateUpdate& update, const CreateFileOp& op) {
  Result<InodeId> made =
      create_inode(update.names, op.path, update.new_file(op.path, op.replicas, op.unasked), update.shown);
  if (!made) return refusal(std::move(made).error());
  Decision decision;
  decision.info = update.state.info(*made, {});
  return decision;
}

void report(EventBuilder& events, const CreateFileOp& op, const Decision& decision) {
  bus::Event& event = events.add("file.created");
  event.path = op.path;
  event.inode = decision.info.inode;
  event.replicas = decision.info.replicas;
}

std::optional<Decision> already_done(const MasterState& state, const MakeDirectoryOp& op) {
  if (!op.parents) return std::nullopt;
  Result<InodeId> there = state.names().find(op.path);
  if (!there || state.names().inode(*there)->type != FileType::directory) return std::nullopt;
  Decision decision;
  decision.info = state.info(*there, op.path);
  return decision;
}

Result<> precheck(const MasterState& state, const MakeDirectoryOp& op) {
  if (!op.parents) return check_create(state.names(), op.path);
  return check_directory(state.names(), op.path);
}

Decision apply_op(StateUpdate& update, const MakeDirectoryOp& op) {
  Result<InodeId> made = make_directory(update.names, op.path, op.parents, update.shown);
  if (!made) return refusal(std::move(made).error());
  Decision decision;
  decision.info = update.state.info(*made, {});
  return decision;
}

void remember(EventBuilder& events, const MakeDirectoryOp& op) { events.remember_existing(op.path); }

void report(EventBuilder& events, const MakeDirectoryOp& op, const Decision&) {
  events.report_made_directories(op.path);
}

Result<> precheck(const MasterState& state, const RenameOp& op) { return state.names().check_exists(op.source); }

Decision apply_op(StateUpdate& update, const RenameOp& op) {
  return update.finish_naming(rename_entry(update.names, op.source, op.target,
                                           {op.replace, update.trash_period(op.target, op.keep)}, update.shown));
}

void remember(EventBuilder& events, const RenameOp& op) {
  events.earlier().changes = events.find(op.target) != events.find(op.source);
  events.remember_replaced(op.target);
}

void report(EventBuilder& events, const RenameOp& op, const Decision& decision) {
  if (!events.earlier().changes) return;  // source and target are the same
  events.report_replaced(op.target);
  bus::Event& event = events.add(events.kind_of(decision.info.inode, "renamed"));
  event.path = op.source;
  event.target = op.target;
  event.inode = decision.info.inode;
  if (op.replace && decision.info.type == FileType::file)
    events.add_of_file("file.complete", decision.info.inode).path = op.target;
}

Result<> precheck(const MasterState& state, const RemoveOp& op) { return state.names().check_exists(op.path); }

Decision apply_op(StateUpdate& update, const RemoveOp& op) {
  const TrashPeriod keep = update.trash_period(op.path, op.keep);
  Result<RemovedTree> removed = remove_entry(update.names, op.path, op.recursive, keep, update.shown);
  if (!removed) return refusal(std::move(removed).error());
  for (InodeId gone : removed->files) (void)update.drop_chunks(gone, 0);
  Decision decision;
  decision.files = removed->what.files;
  decision.directories = removed->what.directories;
  decision.info.inode = removed->item;
  if (removed->item.value != 0) decision.info.mtime_ms = keep.until + (update.shown - update.now);  // for people
  return decision;
}

void remember(EventBuilder& events, const RemoveOp& op) { events.earlier().inode = events.find(op.path); }

void report(EventBuilder& events, const RemoveOp& op, const Decision& decision) {
  // What the trash does not keep is gone by now, so the counts decide between the kinds.
  bus::Event& event = events.add(decision.directories > 0 ? "dir.removed" : "file.removed");
  event.path = op.path;
  event.inode = events.earlier().inode;
}

Result<> precheck(const MasterState&, const MakeLinkOp& op) {
  Result<> sense = check_attributes(op.attributes);
  if (!sense) return sense;
  const bool sound = !op.link.empty() && op.link.size() <= bus::MakeLink::kTargetMax && !op.link.contains('\0');
  if (!sound)
    return fail(Code::invalid_argument, "a link's target has 1 to {} bytes, and no NUL", bus::MakeLink::kTargetMax);
  return {};
}

Decision apply_op(StateUpdate& update, const MakeLinkOp& op) {
  Result<> possible = precheck(update.state, op);
  if (!possible) return refusal(std::move(possible).error());
  const Replacement replace{op.replace, update.trash_period(op.path, op.keep)};
  return update.finish_naming(make_link(update.names, op.path, op.link, replace, update.shown), op.attributes);
}

void remember(EventBuilder& events, const MakeLinkOp& op) { events.remember_replaced(op.path); }

void report(EventBuilder& events, const MakeLinkOp& op, const Decision& decision) {
  events.report_replaced(op.path);
  bus::Event& event = events.add("file.created");
  event.path = op.path;
  event.target = op.link;
  event.inode = decision.info.inode;
}

Result<> precheck(const MasterState& state, const SetAttributesOp& op) {
  Result<> sense = check_attributes(op.attributes);
  return sense ? state.names().check_exists(op.path) : std::move(sense);
}

Decision apply_op(StateUpdate& update, const SetAttributesOp& op) {
  Result<> possible = precheck(update.state, op);
  if (!possible) return refusal(std::move(possible).error());
  const InodeId found = *update.names.find(op.path);
  Result<> changeable = update.names.check_changeable(found);
  if (!changeable) return refusal(std::move(changeable).error());
  set_attributes(update.names, found, op.attributes);
  Decision decision;
  decision.info = update.state.info(found, {});
  return decision;
}

void remember(EventBuilder& events, const SetAttributesOp& op) {
  const InodeId inode = events.find(op.path);
  if (inode.value == 0) return;
  const bus::FileInfo was = events.state().info(inode, {});
  const auto differs = [](std::int64_t wanted, std::int64_t is) {
    return wanted != bus::Attributes::kKeep && wanted != is;
  };
  const bool retimed = op.attributes.mtime_ms != bus::Attributes::kKeepTime &&
                       (op.attributes.mtime_ms != was.mtime_ms || op.attributes.mtime_ns != was.mtime_ns);
  events.earlier().changes = retimed || differs(op.attributes.mode, was.mode) || differs(op.attributes.uid, was.uid) ||
                             differs(op.attributes.gid, was.gid);
}

void report(EventBuilder& events, const SetAttributesOp& op, const Decision& decision) {
  if (!events.earlier().changes) return;
  bus::Event& event = events.add(events.kind_of(decision.info.inode, "attributes"));
  event.path = op.path;
  event.inode = decision.info.inode;
}

}  // namespace gfs::master
