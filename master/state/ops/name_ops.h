// Ops on names: files, directories and links are created, renamed and removed (op_traits.h).
#pragma once

#include "master/state/op_traits.h"

namespace gfs::master {

struct CreateFileOp {
  static constexpr OpTraits traits{"create"};
  std::string path;
  std::uint32_t replicas = 0;
  bool unasked = false;   // `replicas` is the cluster's default: a rule of the directory overrides it
  bool complete = false;  // as in bus::CreateFile

  // Without `complete` if it is not set, so that a logged request keeps its digest.
  template <typename Packer>
  void msgpack_pack(Packer& packer) const {
    if (!complete)
      return bus::named_fields<Packer>("path", path, "replicas", replicas, "unasked", unasked).pack(packer);
    bus::named_fields<Packer>("path", path, "replicas", replicas, "unasked", unasked, "complete", complete)
        .pack(packer);
  }
  template <typename Later = bus::Unpacker>
  bool unpack_fields(Later& in) {
    return bus::named_fields<Later>("path", path, "replicas", replicas, "unasked", unasked, "complete", complete)
        .unpack(in);
  }
};
Result<> precheck(const MasterState& state, const CreateFileOp& op);
Decision apply_op(StateUpdate& update, const CreateFileOp& op);

struct MakeDirectoryOp {
  static constexpr OpTraits traits{"mkdir"};
  std::string path;
  bool parents = false;
  GFS_FIELDS(path, parents);
};
std::optional<Decision> already_done(const MasterState& state, const MakeDirectoryOp& op);
Result<> precheck(const MasterState& state, const MakeDirectoryOp& op);
Decision apply_op(StateUpdate& update, const MakeDirectoryOp& op);
void remember(EventBuilder& events, const MakeDirectoryOp& op);
void report(EventBuilder& events, const MakeDirectoryOp& op, const Decision& decision);

struct RenameOp {
  static constexpr OpTraits traits{"rename"};
  std::string source, target;
  bool replace = false;
  WallMs keep = 0;          // of what is replaced, as in RemoveOp
  bool incomplete = false;  // as in bus::Rename; from log level 7 on

  // Without the field that came later if it is 0: a request that an older master has logged keeps its digest.
  template <typename Packer>
  void msgpack_pack(Packer& packer) const {
    if (incomplete) {
      return bus::named_fields<Packer>("source", source, "target", target, "replace", replace, "keep", keep,
                                       "incomplete", incomplete)
          .pack(packer);
    }
    if (keep == 0) {
      return bus::named_fields<Packer>("source", source, "target", target, "replace", replace).pack(packer);
    }
    bus::named_fields<Packer>("source", source, "target", target, "replace", replace, "keep", keep).pack(packer);
  }
  template <typename Later = bus::Unpacker>
  bool unpack_fields(Later& in) {
    return bus::named_fields<Later>("source", source, "target", target, "replace", replace, "keep", keep, "incomplete",
                                    incomplete)
        .unpack(in);
  }
};
Result<> precheck(const MasterState& state, const RenameOp& op);
Decision apply_op(StateUpdate& update, const RenameOp& op);

struct RemoveOp {
  static constexpr OpTraits traits{"remove"};
  std::string path;
  bool recursive = false;
  WallMs keep = 0;  // time in the trash, unless a directory's rule says otherwise; 0: none, whatever the rule says
  GFS_FIELDS(path, recursive, keep);
};
Result<> precheck(const MasterState& state, const RemoveOp& op);
Decision apply_op(StateUpdate& update, const RemoveOp& op);

// `link`: where it points. `keep` as above.
struct MakeLinkOp {
  static constexpr OpTraits traits{"make_link"};
  std::string path, link;
  bool replace = false;
  WallMs keep = 0;
  bus::Attributes attributes;
  GFS_FIELDS(path, link, replace, keep, attributes);
};
Result<> precheck(const MasterState& state, const MakeLinkOp& op);
Decision apply_op(StateUpdate& update, const MakeLinkOp& op);

struct SetAttributesOp {
  static constexpr OpTraits traits{"set_attributes"};
  std::string path;
  bus::Attributes attributes;
  GFS_FIELDS(path, attributes);
};
Result<> precheck(const MasterState& state, const SetAttributesOp& op);
Decision apply_op(StateUpdate& update, const SetAttributesOp& op);

}  // namespace gfs::master
