#include "master/state/expiry/expiry_ops.h"

#include <algorithm>
#include <span>

#include "base/mutant.h"
#include "bus/messages/client/policy.h"
#include "master/state/event_builder.h"
#include "master/state/expiry/expirable.h"
#include "master/state/namespace/hard_links.h"
#include "master/state/namespace/path.h"
#include "master/state/namespace/removal.h"
#include "master/state/state_update.h"

namespace gfs::master {

namespace {

// The events of one op must fit into one block, also in the deepest trees.
constexpr std::size_t kPathBytesMax = 2 << 20;

// Returns whether a file and its companions are unchanged, unused and still beyond a limit.
bool is_still_due(const StateUpdate& update, const ExpireFilesOp& op, std::span<const ExpireFilesOp::File> family) {
  const ExpiryRule& rule = *update.tables.expiry.find(op.directory);
  const std::uint64_t used = update.names.usage(op.directory).stored();
  return std::ranges::all_of(family, [&](const ExpireFilesOp::File& file) {
    const InodeId name = name_under_rule(update.state, op.directory, file.inode);
    if (name.value == 0 || ages_from(update.names, name, rule) != file.from) return false;
    if (is_in_use(update.state, file.inode, update.now) || has_running_job(update.state, name, update.now))
      return false;
    return rule.is_too_old(file.from, update.now) || rule.is_too_large(used - std::min(used, op.exempt));
  });
}

void note_missed(StateUpdate& update, const ExpireFilesOp& op, InodeId name) {
  using enum DeletionRecords::Kind;
  const std::vector<std::string> groups = update.arrivals().note_expiring(name);
  if (!update.rules().records_deletions) return;
  const auto note = [&](DeletionRecords::Kind kind, const std::string& reader) {
    update.tables.deletions.note_loss({kind, update.names.path_of(op.directory), reader}, 1, update.now);
  };
  for (const std::string& group : groups) {
    if (!MUTANT("silent_expiry_of_jobs")) note(missed_by_group, group);
  }
  for (const ExpireFilesOp::Mirror& mirror : op.mirrors) {
    if (may_lack(mirror, update.state, name)) note(missed_by_mirror, mirror.name);
  }
}

}  // namespace

Result<> precheck(const MasterState& state, const SetExpiryOp& op) {
  if (Result<> valid = check_expiry({op.age, op.bytes}); !valid) return valid;
  Result<InodeId> directory = state.names().find(op.path);
  if (!directory) return fail(std::move(directory));
  if (state.names().inode(*directory)->type != FileType::directory)
    return fail(Code::not_a_directory, "{} is not a directory: expiry applies to the files below one", op.path);
  return state.names().check_changeable(*directory);
}

Decision apply_op(StateUpdate& update, const SetExpiryOp& op) {
  if (Result<> possible = precheck(update.state, op); !possible) return refusal(std::move(possible).error());
  const InodeId directory = *update.names.find(op.path);
  if (update.state.watcher() != nullptr) update.state.watcher()->before_expiring(directory);
  ExpiryRules& rules = update.tables.expiry;
  if (op.inherit) {
    rules.erase(directory);
    return {};
  }
  Result<> set = rules.set(directory, rules.with_limits(directory, op.age, op.bytes, update.now));
  return set ? Decision() : refusal(std::move(set).error());
}

void report(EventBuilder& events, const SetExpiryOp& op, const Decision&) {
  bus::Event& event = events.add("policy.changed");
  event.path = op.path;
  event.inode = events.find(op.path);
}

Decision apply_op(StateUpdate& update, const ExpireFilesOp& op) {
  const ExpiryRule* rule = update.tables.expiry.find(op.directory);
  if (rule == nullptr) return refusal(Code::conflict, fmt::format("directory {} has no expiry policy", op.directory));
  const Namespace& names = update.names;
  Decision decision;
  std::size_t path_bytes = 0;
  const auto follows = [&](const ExpireFilesOp::File& file) {
    return file.follows && update.rules().expires_companions;
  };
  bool is_due = false;
  for (auto file = op.files.begin(); file != op.files.end(); ++file) {
    if (!follows(*file))
      is_due = path_bytes < kPathBytesMax &&
               is_still_due(update, op, {file, std::find_if_not(file + 1, op.files.end(), follows)});
    const InodeId name = is_due ? name_under_rule(update.state, op.directory, file->inode) : InodeId();
    if (name.value == 0) continue;
    note_missed(update, op, name);
    InodeId parent = names.inode(name)->parent;
    path_bytes += discard_name(update, name, update.trash_period(parent, op.keep), decision);
    while (names.inode(parent)->size == 0 && path_bytes < kPathBytesMax && !is_referenced(update.state, parent) &&
           !awaits_upload(names, parent)) {
      const InodeId emptied = std::exchange(parent, names.inode(parent)->parent);
      // An undelete would create it with the access of its parent.
      const bool is_kept = update.rules().keeps_directory_rules && !has_inherited_access(names, emptied);
      path_bytes += discard_name(update, emptied,
                                 is_kept ? update.trash_period(parent, op.keep) : TrashPeriod{update.now, 0}, decision);
    }
  }
  update.events.give_reason(bus::kExpiredReason);
  return decision;
}

std::size_t discard_name(StateUpdate& update, InodeId name, TrashPeriod period, Decision& decision) {
  const std::string path = entry_path(update.names, name);
  const NamePlace at{update.names.inode(name)->parent, std::string_view(path).substr(path.rfind('/') + 1), path};
  const InodeId file = update.names.resolve(name);
  const RemovedTree removed = discard_entry(update.names, at, period, update.shown);
  if (update.rules().bars_removed_files && update.state.check_file(file) && count_live_names(update.names, file) == 0 &&
      !MUTANT("removed_input_stays_writable"))
    update.names.trash().barred().insert(file, 0);
  for (const InodeId gone : removed.files) (void)update.drop_chunks(gone, 0);
  decision.files += removed.what.files;
  decision.directories += removed.what.directories;
  return path.size();
}

// The file or one of its directories may have been moved here, which changes the ctime but not the mtime.
WallMs arrival_of(const MasterState& state, InodeId name) {
  const Namespace& names = state.names();
  WallMs arrival = ages_from(names, name, {});
  for (InodeId at = name; at.value != 0; at = names.inode(at)->parent) {
    const Inode& inode = *names.inode(names.resolve(at));
    const WallMs changed = inode.ctime_ns / kNsPerMs;
    if (changed <= state.shown_time() && changed > inode.mtime)
      arrival = std::max(arrival, state.last_time() - (state.shown_time() - changed));
    if (state.expiry().find(names.inode(at)->parent) != nullptr) break;
  }
  return arrival;
}

bool may_lack(const ExpireFilesOp::Mirror& mirror, const MasterState& state, InodeId name) {
  return arrival_of(state, name) > mirror.has_until && is_in(mirror.source, entry_path(state.names(), name));
}

}  // namespace gfs::master
