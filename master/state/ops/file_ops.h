// Ops on the size of a file, and files that get their name when they are complete (op_traits.h).
#pragma once

#include "master/state/op_traits.h"
#include "master/state/ops/write_evidence.h"

namespace gfs::master {

struct SetSizeOp {
  static constexpr OpTraits traits{"set_size"};
  InodeId inode;
  std::uint64_t size = 0;
  bool changed = false;   // bytes that the file had before have changed
  bool complete = false;  // its writer has closed it
  WriteEvidence evidence = {};
  bool writing = false;      // its writer has synced it, and will report `complete` later
  std::uint64_t writer = 0;  // with `complete`: this claim ends

  // Without the fields that came later if they are not set: a request that an older master has logged keeps its
  // digest.
  template <typename Packer>
  void msgpack_pack(Packer& packer) const {
    if (writer != 0)
      return bus::named_fields<Packer>("inode", inode, "size", size, "changed", changed, "complete", complete, "writer",
                                       writer)
          .pack(packer);
    if (writing)
      return bus::named_fields<Packer>("inode", inode, "size", size, "changed", changed, "writing", writing)
          .pack(packer);
    if (!evidence.is_of_writer()) {
      return bus::named_fields<Packer>("inode", inode, "size", size, "changed", changed, "complete", complete,
                                       "overtaken_at_ns", evidence.stored_)
          .pack(packer);
    }
    if (!changed && !complete) return bus::named_fields<Packer>("inode", inode, "size", size).pack(packer);
    bus::named_fields<Packer>("inode", inode, "size", size, "changed", changed, "complete", complete).pack(packer);
  }
  template <typename Later = bus::Unpacker>
  bool unpack_fields(Later& in) {
    return bus::named_fields<Later>("inode", inode, "size", size, "changed", changed, "complete", complete,
                                    "overtaken_at_ns", evidence.stored_, "writing", writing, "writer", writer)
        .unpack(in);
  }
};
Result<> precheck(const MasterState& state, const SetSizeOp& op);
Decision apply_op(StateUpdate& update, const SetSizeOp& op);

// A chunk whose primary accepts nothing more in this version.
struct EndedChunk {
  ChunkHandle handle;
  Version version;
  GFS_FIELDS(handle, version);
};

// Sets the size and drops the chunks after it. Before that, the primary of the chunk with the new end has cut it, in
// `version`, and the primaries of all dropped chunks have ended them. conflict if one of these chunks has been replaced
// or has another version by now (data acknowledged there would be lost), or if the path names another file.
struct TruncateOp {
  static constexpr OpTraits traits{"truncate"};
  std::string path;
  InodeId inode;
  std::uint64_t size = 0;
  ChunkHandle cut;  // 0: the new end is in no chunk
  Version version;
  std::vector<EndedChunk> ended;
  bool partly = false;  // one step of a long truncation: the file gets no longer, and its end lies between two chunks
  GFS_FIELDS(path, inode, size, cut, version, ended, partly);
  // Without a path, the file may be in the trash.
  bool by_inode() const { return path.empty() && inode.value != 0; }
};
Result<> precheck(const MasterState& state, const TruncateOp& op);
Decision apply_op(StateUpdate& update, const TruncateOp& op);
void report(EventBuilder& events, const TruncateOp& op, const Decision& decision);

// A truncation is about to cut `chunk` (unfinished_cuts.h). The file's next complete TruncateOp removes this note, and so
// does this op without a chunk.
struct NoteCutOp {
  static constexpr OpTraits traits{"note_cut"};
  InodeId inode;
  std::uint64_t size = 0;
  ChunkHandle chunk = {};
  RequestId request = {};
  std::uint32_t digest = 0;
  GFS_FIELDS(inode, size, chunk, request, digest);
};
Decision apply_op(StateUpdate& update, const NoteCutOp& op);

// The file accepts record appends from now on. Each of its chunks is sealed before it gets a successor.
struct MarkAppendOp {
  static constexpr OpTraits traits{"mark_append"};
  InodeId inode;
  std::uint32_t first = 0;  // an empty file without chunks begins at this chunk, as if the earlier ones had expired
  // From log level 10 on: fixes the kind of the file's appends. `first` is 0 then.
  bus::AppendKind kind = bus::AppendKind::unknown;
  std::uint64_t gaps = 0;  // with `first`, from log level 10 on: the earlier chunks had gaps of this size

  template <typename Packer>
  void msgpack_pack(Packer& packer) const {
    if (kind != bus::AppendKind::unknown) return bus::named_fields<Packer>("inode", inode, "kind", kind).pack(packer);
    if (first == 0) return bus::named_fields<Packer>("inode", inode).pack(packer);
    bus::named_fields<Packer>("inode", inode, "first", first, "gaps", gaps).pack(packer, gaps == 0 ? 1 : 0);
  }
  template <typename Later = bus::Unpacker>
  bool unpack_fields(Later& in) {
    return bus::named_fields<Later>("inode", inode, "first", first, "kind", kind, "gaps", gaps).unpack(in);
  }
};
// invalid_argument if a file that holds appends of one kind is to get the other kind.
Result<> check_append_kind(const MasterState& state, InodeId file, bus::AppendKind held, bus::AppendKind wanted);
Decision apply_op(StateUpdate& update, const MarkAppendOp& op);
void remember(EventBuilder& events, const MarkAppendOp& op);
void report(EventBuilder& events, const MarkAppendOp& op, const Decision& decision);

// Begins a file without a name (bus::BeginFile). The fields are those of CreateFileOp.
struct BeginFileOp {
  static constexpr OpTraits traits{"begin_file"};
  std::string path;
  std::uint32_t replicas = 0;
  bool unasked = false;
  GFS_FIELDS(path, replicas, unasked);
};
Decision apply_op(StateUpdate& update, const BeginFileOp& op);

// Gives it its name. `keep`: of what it replaces, as in RemoveOp.
struct FinishFileOp {
  static constexpr OpTraits traits{"finish_file"};
  InodeId inode;
  std::string path;
  std::uint64_t size = 0;
  bool replace = false;
  WallMs keep = 0;
  bus::Attributes attributes;
  GFS_FIELDS(inode, path, size, replace, keep, attributes);
};
Decision apply_op(StateUpdate& update, const FinishFileOp& op);

struct DropFileOp {
  static constexpr OpTraits traits{"drop_file"};
  InodeId inode;
  GFS_FIELDS(inode);
};
Decision apply_op(StateUpdate& update, const DropFileOp& op);

}  // namespace gfs::master
