#include "master/state/ops/name_ops.h"

#include <algorithm>

#include "bus/files/fetch_names.h"
#include "bus/messages/client/master.h"
#include "master/state/event_builder.h"
#include "master/state/namespace/naming.h"
#include "master/state/namespace/removal.h"
#include "master/state/namespace/uploads.h"
#include "master/state/state_update.h"

namespace gfs::master {

namespace {

// Whether a component of the source begins with a dot, below the directories that it shares with the target.
bool leaves_hidden_place(std::string_view source, std::string_view target) {
  const auto shared = static_cast<std::size_t>(std::ranges::mismatch(source, target).in1 - source.begin());
  return source.substr(source.rfind('/', shared - 1)).contains("/.");
}

bool would_change(const bus::FileInfo& was, const bus::Attributes& given) {
  const auto differs = [](std::int64_t wanted, std::int64_t is) {
    return wanted != bus::Attributes::kKeep && wanted != is;
  };
  const bool retimed = given.mtime_ms != bus::Attributes::kKeepTime &&
                       (given.mtime_ms != was.mtime_ms || given.mtime_ns != was.mtime_ns);
  return retimed || differs(given.mode, was.mode) || differs(given.uid, was.uid) || differs(given.gid, was.gid);
}

}  // namespace

Result<> precheck(const MasterState& state, const CreateFileOp& op) { return check_create(state.names(), op.path); }

Decision apply_op(StateUpdate& update, const CreateFileOp& op) {
  Result<Namespace::Place> at = update.names.place(op.path);
  if (!at) return refusal(std::move(at).error());
  Inode file = update.new_empty_file(at->parent, op.replicas, op.unasked);
  if (op.complete) file.incomplete = false;
  Result<InodeId> made = create_inode(update.names, *at, file, update.shown);
  if (!made) return refusal(std::move(made).error());
  Decision decision;
  decision.info = update.state.info(*made, {});
  return decision;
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
  // A fetch creates a directory in there before it keeps a version.
  const std::size_t kept = op.path.find(fmt::format("/{}/", kFetchKeptName));
  if (kept != std::string::npos && update.rules().records_kept_versions) {
    const std::string path = op.path.substr(0, kept + 1 + kFetchKeptName.size());
    update.tables.deletions.note_kept_versions(update.names, path, update.now);
  }
  Decision decision;
  decision.info = update.state.info(*made, {});
  return decision;
}

void remember(EventBuilder& events, const MakeDirectoryOp& op) { events.remember_existing(op.path); }

void report(EventBuilder& events, const MakeDirectoryOp& op, const Decision&) {
  if (op.parents) events.report_made_directories(op.path);
}

Result<> precheck(const MasterState& state, const RenameOp& op) { return state.names().check_exists(op.source); }

Decision apply_op(StateUpdate& update, const RenameOp& op) {
  const InodeId moved = update.names.find(op.source).value_or(InodeId{});
  const InodeId replaced = update.names.find(op.target).value_or(InodeId{});
  const bool moves = moved != replaced;
  const bool skips_trash = op.incomplete && replaced.value != 0 && update.names.inode(replaced)->incomplete;
  Decision decision = update.finish_naming(
      rename_entry(update.names, op.source, op.target,
                   {op.replace, update.trash_period(op.target, skips_trash ? 0 : op.keep)}, update.shown));
  if (decision.ok() && op.incomplete) {
    // The content is a copy, which keeps the write order that it was given.
    const WallMs order = update.names.inode(decision.info.inode)->order;
    update.begin_writing(decision.info.inode);
    if (order != 0) update.names.inodes().change(decision.info.inode)->order = order;
  } else if (decision.ok() && moves && op.replace && decision.info.type == FileType::file) {
    update.events.completed_as(op.target, decision.info.inode);
    // A mirror syncs its hidden copy and renames it, without closing it first.
    if (leaves_hidden_place(op.source, op.target)) update.publish_file(decision.info.inode);
  }
  return decision;
}

Result<> precheck(const MasterState& state, const RemoveOp& op) { return state.names().check_exists(op.path); }

Decision apply_op(StateUpdate& update, const RemoveOp& op) {
  const InodeId top = update.names.find(op.path).value_or(InodeId());
  const TrashPeriod keep = update.trash_period_of(top, update.trash_period(op.path, op.keep), op.keep);
  Result<RemovedTree> removed = remove_entry(update.names, op.path, op.recursive, keep, update.shown);
  if (!removed) return refusal(std::move(removed).error());
  for (InodeId gone : removed->files) (void)update.drop_chunks(gone, 0);
  Decision decision;
  decision.files = removed->what.files;
  decision.directories = removed->what.directories;
  decision.info.inode = removed->item;
  if (removed->item.value != 0) decision.trash_until = keep.until + (update.shown - update.now);
  return decision;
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
  const bool changes = would_change(update.state.info(found, {}), op.attributes);
  update.apply_attributes(found, op.attributes);
  if (changes) update.events.changed(found, "attributes", op.path);
  Decision decision;
  decision.info = update.state.info(found, {});
  return decision;
}

}  // namespace gfs::master
