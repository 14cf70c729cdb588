#include "master/expiry/state/expiry_ops.h"

#include <algorithm>

#include "bus/messages/client/policy.h"
#include "master/expiry/state/expirable.h"
#include "master/namespace/removal.h"
#include "master/state/event_builder.h"
#include "master/state/state_update.h"

namespace gfs::master {

namespace {

// The events of one op must fit into one block, also in the deepest trees.
constexpr std::size_t kPathBytesMax = 2 << 20;

// Removes a name, and returns the length of its path.
std::size_t discard(StateUpdate& update, InodeId name, TrashPeriod period, Decision& decision) {
  const std::string path = entry_path(update.names, name);
  const NamePlace at{update.names.inode(name)->parent, std::string_view(path).substr(path.rfind('/') + 1), path};
  const RemovedTree removed = discard_entry(update.names, at, period, update.shown);
  for (const InodeId gone : removed.files) (void)update.drop_chunks(gone, 0);
  decision.files += removed.what.files;
  decision.directories += removed.what.directories;
  return path.size();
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
  for (const ExpireFilesOp::File& file : op.files) {
    const InodeId name = name_under_rule(update.state, op.directory, file.inode);
    if (name.value == 0 || ages_from(names, name, *rule) != file.from) continue;
    if (is_in_use(update.state, file.inode, update.now) || has_running_job(update.state, name, update.now)) continue;
    const std::uint64_t used = names.usage(op.directory).bytes;
    if (!rule->is_too_old(file.from, update.now) && !rule->is_too_large(used - std::min(used, op.exempt))) continue;
    update.arrivals().note_expiring(name);
    InodeId parent = names.inode(name)->parent;
    path_bytes += discard(update, name, update.trash_period(parent, op.keep), decision);
    while (names.inode(parent)->size == 0 && path_bytes < kPathBytesMax && !is_referenced(update.state, parent) &&
           !awaits_upload(names, parent))
      path_bytes += discard(update, std::exchange(parent, names.inode(parent)->parent), {update.now, 0}, decision);
    if (path_bytes >= kPathBytesMax) break;
  }
  update.events.give_reason(bus::kExpiredReason);
  return decision;
}

}  // namespace gfs::master
