// Ops on the keys of the cluster (op_traits.h).
#pragma once

#include "bus/messages/keys.h"
#include "master/state/op_traits.h"

namespace gfs::master {

enum class Doors : std::uint8_t { as_before, open, keys_only };

// Compare-and-swap: fails unless the keys are those of revision `after`.
struct ChangeKeysOp {
  static constexpr OpTraits traits{"change_keys"};
  std::uint64_t after = 0;
  std::vector<bus::KeyInfo> set;
  std::vector<bus::PublicKey> removed;
  std::uint8_t doors = 0;  // Doors
  GFS_FIELDS(after, set, removed, doors);
};
Decision apply_op(StateUpdate& update, const ChangeKeysOp& op);

// The same, if some of them are limited to a directory. Older programs do not read a log with it: they would let these
// keys reach everything.
struct ChangeLimitedKeysOp {
  static constexpr OpTraits traits{"change_keys"};
  ChangeKeysOp change;
  GFS_FIELDS(change);
};
Decision apply_op(StateUpdate& update, const ChangeLimitedKeysOp& op);

}  // namespace gfs::master
