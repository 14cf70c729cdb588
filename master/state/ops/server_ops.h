// Ops on chunkservers and their disks, and the settings for repair (op_traits.h).
#pragma once

#include "bus/messages/client/repair.h"
#include "master/state/op_traits.h"

namespace gfs::master {

// A new server, or new addresses of a known one.
struct AddServerOp {
  static constexpr OpTraits traits{"add_server"};
  ServerId server;
  std::string control, data, rack;
  std::string name = {};
  std::uint32_t level = 0;  // the log has this level from here on (kLevel); 0: as before
  GFS_FIELDS(server, control, data, rack, name, level);
};
Decision apply_op(StateUpdate& update, const AddServerOp& op);
void remember(EventBuilder& events, const AddServerOp& op);
void report(EventBuilder& events, const AddServerOp& op, const Decision& decision);

// Records whether the master considers a server alive, so that event subscribers learn of it. Decides nothing else.
enum class Presence : std::uint8_t { heard = 1, lost = 2, left = 3 };

struct NoteServerOp {
  static constexpr OpTraits traits{"note_server"};
  ServerId server;
  Presence presence = Presence::heard;
  GFS_FIELDS(server, presence);
};
Decision apply_op(StateUpdate& update, const NoteServerOp& op);
void remember(EventBuilder& events, const NoteServerOp& op);
void report(EventBuilder& events, const NoteServerOp& op, const Decision& decision);

// An operator's mark on a server (bus::MarkServer). `until`: the end of maint, by the master's clock.
struct MarkServerOp {
  static constexpr OpTraits traits{"mark_server"};
  ServerId server;
  bus::ServerMark mark = bus::ServerMark::none;
  WallMs until = 0;
  ServerId successor;
  GFS_FIELDS(server, mark, until, successor);
};
Result<> precheck(const MasterState& state, const MarkServerOp& op);
Decision apply_op(StateUpdate& update, const MarkServerOp& op);
void report(EventBuilder& events, const MarkServerOp& op, const Decision& decision);

// Removes a server that will not come back. Its chunks continue without it.
struct ForgetServerOp {
  static constexpr OpTraits traits{"forget_server"};
  ServerId server;
  GFS_FIELDS(server);
};
Result<> precheck(const MasterState& state, const ForgetServerOp& op);
Decision apply_op(StateUpdate& update, const ForgetServerOp& op);
void remember(EventBuilder& events, const ForgetServerOp& op);
void report(EventBuilder& events, const ForgetServerOp& op, const Decision& decision);

// How far a server's disk has come, as the master heard it (bus::DiskProgress). Decides nothing: a disk that has less at
// a later registration was put back from an older image.
struct SeenDisk {
  DiskId disk;
  std::uint64_t generation = 0;
  std::uint64_t written = 0, synced = 0;
  GFS_FIELDS(disk, generation, written, synced);
  bool operator==(const SeenDisk&) const = default;
};

struct NoteDisksOp {
  static constexpr OpTraits traits{"note_disks"};
  ServerId server;
  std::vector<SeenDisk> disks;  // others of the server stay as they are
  GFS_FIELDS(server, disks);
};
Decision apply_op(StateUpdate& update, const NoteDisksOp& op);

// As in bus::SetRepair.
struct SetRepairOp {
  static constexpr OpTraits traits{"set_repair"};
  std::int64_t paused = 0, per_server = 0, per_cluster = 0, balance = bus::SetRepair::kKeep;
  GFS_FIELDS(paused, per_server, per_cluster, balance);
};
Decision apply_op(StateUpdate& update, const SetRepairOp& op);

}  // namespace gfs::master

MSGPACK_ADD_ENUM(gfs::master::Presence)
