// Ops on consumer groups (op_traits.h).
#pragma once

#include "bus/messages/client/group.h"
#include "master/state/op_traits.h"

namespace gfs::master {

// A member of a consumer group has finished some ranges of records or parts of them, and takes one until `until`
// (consumer_groups.h).
struct TakeRecordsOp {
  static constexpr OpTraits traits{"take_records"};
  InodeId inode;
  std::string group;
  ClientId member;
  std::vector<std::uint64_t> done;
  bus::RecordRange range;
  WallMs until = 0;
  std::uint64_t generation = 0;  // known to the member
  std::vector<bus::SettledRecords> settled;
  std::uint32_t tries = 0;  // of the range; 0: as before
  // Unless 0, the range is taken only if the file's size covers it, and its loss stamp is below this value.
  std::uint64_t stamp_limit = 0;

  // Without the fields that came later if they are empty: a request that an older master has logged keeps its digest.
  template <typename Packer>
  void msgpack_pack(Packer& packer) const {
    if (stamp_limit != 0) {
      return bus::named_fields<Packer>("inode", inode, "group", group, "member", member, "done", done, "range", range,
                                       "until", until, "generation", generation, "settled", settled, "tries", tries,
                                       "stamp_limit", stamp_limit)
          .pack(packer);
    }
    if (settled.empty() && tries == 0) {
      return bus::named_fields<Packer>("inode", inode, "group", group, "member", member, "done", done, "range", range,
                                       "until", until, "generation", generation)
          .pack(packer);
    }
    bus::named_fields<Packer>("inode", inode, "group", group, "member", member, "done", done, "range", range, "until",
                              until, "generation", generation, "settled", settled, "tries", tries)
        .pack(packer);
  }
  template <typename Later = bus::Unpacker>
  bool unpack_fields(Later& in) {
    return bus::named_fields<Later>("inode", inode, "group", group, "member", member, "done", done, "range", range,
                                    "until", until, "generation", generation, "settled", settled, "tries", tries,
                                    "stamp_limit", stamp_limit)
        .unpack(in);
  }
};
Result<> precheck(const MasterState& state, const TakeRecordsOp& op);
Decision apply_op(StateUpdate& update, const TakeRecordsOp& op);

// See bus::TakeFiles.
struct TakeFilesOp {
  static constexpr OpTraits traits{"take_files"};
  InodeId inode;
  std::string group;
  ClientId member;
  std::string match;
  bool from_now = false;
  WallMs until = 0;
  std::vector<bus::SettledRecords> settled;
  std::uint64_t first = 0;
  std::uint32_t count = 0;
  bool has_rules = false;
  bus::GroupRules rules = {};  // normalized
  bool remove = false;
  std::size_t unused_fields() const { return has_rules ? 0 : 3; }
  GFS_FIELDS(inode, group, member, match, from_now, until, settled, first, count, has_rules, rules, remove);
};
Result<> precheck(const MasterState& state, const TakeFilesOp& op);
Decision apply_op(StateUpdate& update, const TakeFilesOp& op);

struct RetryFilesOp {
  static constexpr OpTraits traits{"retry_files"};
  bus::RetryFiles request;
  GFS_FIELDS(request);
};
Decision apply_op(StateUpdate& update, const RetryFilesOp& op);

struct RemoveGroupOp {
  static constexpr OpTraits traits{"remove_group"};
  InodeId inode;
  std::string group;
  GFS_FIELDS(inode, group);
};
Result<> precheck(const MasterState& state, const RemoveGroupOp& op);
Decision apply_op(StateUpdate& update, const RemoveGroupOp& op);
void report(EventBuilder& events, const RemoveGroupOp& op, const Decision& decision);

}  // namespace gfs::master
