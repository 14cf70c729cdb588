#include "master/state/ops/server_ops.h"

#include <algorithm>

#include "master/state/event_builder.h"
#include "master/state/state_update.h"

namespace gfs::master {

Decision apply_op(StateUpdate& update, const AddServerOp& op) {
  update.tables.servers[op.server] = KnownServer{op.control, op.data, op.rack, op.name};
  update.tables.level = std::max(update.tables.level, op.level);
  return {};
}

void remember(EventBuilder& events, const AddServerOp& op) {
  auto found = events.state().servers().find(op.server);
  events.earlier().changes =
      found == events.state().servers().end() || found->second != KnownServer{op.control, op.data, op.rack};
}

void report(EventBuilder& events, const AddServerOp& op, const Decision&) {
  if (!events.earlier().changes) return;
  bus::Event& event = events.add("server.joined");
  event.server = op.server;
  event.address = op.control;
  event.rack = op.rack;
}

Decision apply_op(StateUpdate& update, const NoteServerOp& op) {
  if (!update.tables.servers.contains(op.server)) return {};  // forgotten meanwhile
  if (op.presence == Presence::heard) {
    update.tables.absent.erase(op.server);
  } else {
    update.tables.absent[op.server] = op.presence;
  }
  return {};
}

void remember(EventBuilder& events, const NoteServerOp& op) {
  events.earlier().changes = events.state().presence(op.server) != op.presence;
}

void report(EventBuilder& events, const NoteServerOp& op, const Decision&) {
  auto known = events.state().servers().find(op.server);
  if (!events.earlier().changes || known == events.state().servers().end()) return;
  bus::Event& event = events.add(op.presence == Presence::heard  ? "server.back"
                                 : op.presence == Presence::lost ? "server.lost"
                                                                 : "server.left");
  event.server = op.server;
  event.address = known->second.control;
  event.rack = known->second.rack;
}

Result<> precheck(const MasterState& state, const MarkServerOp& op) {
  if (!state.servers().contains(op.server)) return fail(Code::not_found, "server {} is not known", op.server);
  if (!op.successor.nil() && !state.servers().contains(op.successor))
    return fail(Code::not_found, "server {}, which is to take its chunks, is not known", op.successor);
  if (op.mark > bus::ServerMark::drain) return fail(Code::invalid_argument, "{} is no mark", static_cast<int>(op.mark));
  return {};
}

Decision apply_op(StateUpdate& update, const MarkServerOp& op) {
  Result<> possible = precheck(update.state, op);
  if (!possible) return refusal(std::move(possible).error());
  update.tables.directives.mark(op.server, {op.mark, op.until, op.successor});
  return {};
}

void report(EventBuilder& events, const MarkServerOp& op, const Decision&) {
  bus::Event& event = events.add("server.marked");
  event.server = op.server;
  event.reason = op.mark == bus::ServerMark::maint ? "maint" : op.mark == bus::ServerMark::drain ? "drain" : "none";
}

Result<> precheck(const MasterState& state, const ForgetServerOp& op) {
  if (!state.servers().contains(op.server)) return fail(Code::not_found, "server {} is not known", op.server);
  return {};
}

Decision apply_op(StateUpdate& update, const ForgetServerOp& op) {
  Result<> possible = precheck(update.state, op);
  if (!possible) return refusal(std::move(possible).error());
  update.tables.servers.erase(op.server);
  update.tables.directives.forget(op.server);
  update.tables.absent.erase(op.server);
  update.tables.disks.erase(op.server);
  return {};
}

void remember(EventBuilder& events, const ForgetServerOp& op) {
  events.earlier().machine = server_name(events.state(), op.server);
}

void report(EventBuilder& events, const ForgetServerOp& op, const Decision&) {
  bus::Event& event = events.add("server.forgotten");
  event.server = op.server;
  event.machine = events.earlier().machine;
}

// The one that was noted last is at the end.
Decision apply_op(StateUpdate& update, const NoteDisksOp& op) {
  if (!update.tables.servers.contains(op.server))
    return refusal({Code::not_found, fmt::format("server {} is not known", op.server), {}});
  std::vector<SeenDisk>& disks = update.tables.disks[op.server];
  for (const SeenDisk& one : op.disks) {
    std::erase_if(disks, [&](const SeenDisk& other) { return other.disk == one.disk; });
    if (disks.size() >= MasterState::kDisksMax) disks.erase(disks.begin());
    disks.push_back(one);
  }
  return {};
}

Decision apply_op(StateUpdate& update, const SetRepairOp& op) {
  const RepairRules change{op.paused, op.per_server, op.per_cluster, op.balance};
  Result<> possible = check_repair(change);
  if (!possible) return refusal(std::move(possible).error());
  update.tables.directives.change(change);
  return {};
}

}  // namespace gfs::master
