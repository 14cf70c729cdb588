// Ops on the cursors of event consumers (op_traits.h).
#pragma once

#include "bus/messages/events.h"
#include "master/state/op_traits.h"

namespace gfs::master {

// Sets the named position of an event consumer. `advance`: only forwards, and only if the cursor exists.
struct SetCursorOp {
  static constexpr OpTraits traits{"set_cursor"};
  std::string name;
  bus::EventPosition at;
  bool advance = false;
  // The change of its CursorStatus, as in bus::SetCursor.
  struct Report {
    std::string scope;  // the directory of the caller's key
    WallMs due = bus::SetCursor::kKeep;
    bool caught_up = false, allow = false, has_note = false;
    std::string note;
    bool operator==(const Report&) const = default;
    GFS_FIELDS(scope, due, caught_up, allow, has_note, note);
  };
  Report report = {};
  std::string path = {};  // as in bus::SetCursor

  // Without an empty report or path, so that a logged request keeps its digest.
  template <typename Packer>
  void msgpack_pack(Packer& packer) const {
    if (!path.empty()) {
      return bus::named_fields<Packer>("name", name, "at", at, "advance", advance, "report", report, "path", path)
          .pack(packer);
    }
    if (report == Report()) return bus::named_fields<Packer>("name", name, "at", at, "advance", advance).pack(packer);
    bus::named_fields<Packer>("name", name, "at", at, "advance", advance, "report", report).pack(packer);
  }
  template <typename Later = bus::Unpacker>
  bool unpack_fields(Later& in) {
    return bus::named_fields<Later>("name", name, "at", at, "advance", advance, "report", report, "path", path)
        .unpack(in);
  }
};
Result<> precheck(const MasterState& state, const SetCursorOp& op);
Decision apply_op(StateUpdate& update, const SetCursorOp& op);

struct RemoveCursorOp {
  static constexpr OpTraits traits{"remove_cursor"};
  std::string name;
  GFS_FIELDS(name);
};
Result<> precheck(const MasterState& state, const RemoveCursorOp& op);
Decision apply_op(StateUpdate& update, const RemoveCursorOp& op);
void report(EventBuilder& events, const RemoveCursorOp& op, const Decision& decision);

}  // namespace gfs::master
