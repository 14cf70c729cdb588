#include "master/state/mounts/inode_records.h"

#include <algorithm>

#include "base/mutant.h"
#include "master/state/expiry/expirable.h"
#include "master/state/namespace/hard_links.h"

namespace gfs::master {

namespace {

constexpr std::uint64_t kCountedEntriesMax = 256;

std::uint64_t size_of_holes(const MasterState& state, InodeId file) {
  const Inode& inode = *state.names().inode(file);
  if (!inode.is_regular()) return 0;
  if (inode.appends) return state.names().retention().begin(file) - state.names().retention().expired_gaps(file);
  const std::uint64_t size = inode.size;
  if (size <= state.chunk_size()) return inode.chunks == 0 ? size : 0;
  std::uint64_t holes = size;
  state.chunks().walk_file(file, 0, [&](std::uint32_t index, ChunkHandle) {
    holes -= std::min(state.chunk_size(), size - std::min(size, index * state.chunk_size()));
    return true;
  });
  return holes;
}

std::uint32_t count_directory_links(const Namespace& names, InodeId directory) {
  if (!is_live(names, directory)) return 0;
  if (names.usage(directory).directories == 0) return 2;
  if (names.inode(directory)->size > kCountedEntriesMax) return 1;
  std::uint32_t links = 2;
  names.list(directory, {}, [&](std::string_view, InodeId child) {
    links += names.inode(child)->type == FileType::directory ? 1 : 0;
    return true;
  });
  return links;
}

// Overwrites and appends bypass the master, and an open must keep expiry from removing its file.
bool may_open_under_lease(const MasterState& state, const bus::InodeRecord& record) {
  const Inode& inode = *state.names().inode(record.inode);
  if (!inode.is_regular() || record.links != 1) return false;
  const bool is_written = inode.incomplete || state.claims().since(record.inode);
  if (inode.appends || (is_written && !MUTANT("lease_covers_claimed_file"))) return false;
  return expiry_holder(state, record.parent).value == 0;
}

}  // namespace

Result<> check_visible(const Namespace& names, InodeId id, std::string_view limit) {
  const Inode* inode = names.inode(id);
  const bool internal = inode != nullptr && (inode->special == Special::further_name ||
                                             (inode->parent.value == 0 && names.nameless_path(id)) ||
                                             (names.pending_copy() && names.is_within(id, names.pending_copy()->head)));
  if (inode == nullptr || internal) return fail(Code::not_found, "inode {} no longer exists", id);
  if (limit.empty() || !path_inside(names, id, limit).empty()) return {};
  return fail(Code::not_allowed, "inode {} is outside {}, to which this key is limited", id, limit);
}

bus::InodeRecord record_of(const MasterState& state, InodeId id) {
  const Namespace& names = state.names();
  const Inode& inode = *names.inode(id);
  const bus::FileInfo info = state.info(id, {});
  bus::InodeRecord record;
  record.inode = id;
  record.parent = names.inode(names.main_name(id))->parent;
  record.type = inode.type;
  record.special = info.special;
  record.attributes = {info.mode, info.uid, info.gid, info.mtime_ms, info.mtime_ns};
  record.ctime_ns = inode.ctime_ns;
  if (inode.has_atime) record.atime_ns = inode.atime_ns;
  record.size = state.size_of(id);
  record.holes = size_of_holes(state, id);
  record.links = inode.type == FileType::directory ? count_directory_links(names, id)
                                                   : static_cast<std::uint32_t>(count_live_names(names, id));
  if (inode.special != Special::none) record.device = static_cast<std::uint32_t>(inode.size);
  record.begin = info.begin;
  record.replicas = inode.replicas;
  record.chunks = inode.chunks;
  if (const std::optional<ChunkPart> part = packed_content(state, id)) {
    record.pack = state.chunks().at(id, 0);
    record.offset = part->offset;
  }
  record.appends = inode.appends;
  record.append_kind = inode.append_kind;
  record.takes_claims = true;
  record.watched = info.watched;
  record.xattrs = !names.xattrs().find(id).empty();
  record.read_only = names.is_in_snapshot(id);
  if (may_open_under_lease(state, record)) record.revision = inode.revision;
  return record;
}

// A truncation can extend a packed file by a hole without moving it out of its pack.
std::optional<ChunkPart> packed_content(const MasterState& state, InodeId file) {
  const Inode& inode = *state.names().inode(file);
  const std::optional<ChunkPart> part = inode.chunks == 1 ? state.chunks().part(file) : std::nullopt;
  return part && part->size == inode.size ? part : std::nullopt;
}

}  // namespace gfs::master
