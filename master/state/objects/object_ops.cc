#include "master/state/objects/object_ops.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "master/state/epoch.h"
#include "master/state/expiry/expirable.h"
#include "master/state/namespace/path.h"
#include "master/state/namespace/removal.h"
#include "master/state/namespace/rules.h"
#include "master/state/namespace/uploads.h"
#include "master/state/namespace/xattrs.h"
#include "master/state/objects/object_list.h"
#include "master/state/state_update.h"
#include "master/state/tree_chunks.h"

namespace gfs::master {

namespace {

constexpr WallMs kObjectKeptMax = 7ll * 24 * 3600 * 1000;
// Each directory that an op creates or prunes costs a lookup and an event with its whole path.
constexpr std::uint64_t kCreatedLevelsMax = 64;
constexpr std::string_view kMarkValue = "1";

// Returns the object's path.
Result<std::string> check_object_name(const MasterState& state, const auto& request) {
  std::string path = join_path(request.top, request.key);
  if (request.key.empty() || request.key.size() > bus::ListObjects::kKeyMax)
    return fail(Code::invalid_argument, "a key has 1 to {} bytes", bus::ListObjects::kKeyMax);
  if (auto components = split_path(path); !components) return fail(std::move(components));
  if (Result<InodeId> top = find_top(state.names(), request.top); !top) return fail(std::move(top));
  if (Result<> same = check_version(state, path, request.expect); !same) return fail(std::move(same));
  return path;
}

// The records of uploads skip the trash.
WallMs keep_for(std::string_view path, WallMs keep) { return path.contains("/.gfs-") ? 0 : keep; }

// Checks everything that could refuse a new entry after its parents have been created.
Result<> check_room_with_parents(const Namespace& names, std::string_view path, std::uint64_t bytes) {
  Result<InodeId> there = names.find(path);
  if (there) return names.check_changeable(*there);
  if (there.error().code != Code::not_found) return fail(std::move(there));
  const Namespace::Nearest nearest = names.nearest(*split_path(path));
  if (nearest.missing > 1 && std::cmp_greater(std::ranges::count(path, '/'), kCreatedLevelsMax))
    return fail(Code::invalid_argument, "parent directories are created only for paths of up to {} levels",
                kCreatedLevelsMax);
  if (Result<> changeable = names.check_changeable(nearest.directory); !changeable) return changeable;
  return check_quota(names, nearest.directory, {.files = 1, .directories = nearest.missing - 1, .bytes = bytes});
}

// The owner and mode of a new entry at `path`: those of the file that it replaces, or else the group of a set-group-ID
// directory. A directory also takes the mode there, so that the group can work in it.
bus::Attributes inherited_attributes(const StateUpdate& update, std::string_view path, FileType type) {
  constexpr std::uint32_t kSetUserId = 04000, kSetGroupId = 02000;
  if (!update.rules().inherits_object_owner) return {};
  const Namespace& names = update.names;
  const auto given = [](std::uint32_t id) { return id == Owner::kNone ? bus::Attributes::kKeep : std::int64_t{id}; };
  const Result<InodeId> old = names.find(path);
  if (old && names.inode(*old)->is_regular()) {
    const Inode& file = *names.inode(*old);
    const Owner owner = names.inodes().owner(file);
    const std::int64_t mode = file.mode & ~(kSetUserId | kSetGroupId);
    return {file.has_mode ? mode : bus::Attributes::kKeep, given(owner.uid), given(owner.gid)};
  }
  const Result<Namespace::Place> at = names.place(path);
  if (!at) return {};
  const Inode& parent = *names.inode(at->parent);
  if (!parent.has_mode || (parent.mode & kSetGroupId) == 0) return {};
  return {.mode = type == FileType::directory ? std::int64_t{parent.mode} : bus::Attributes::kKeep,
          .gid = given(names.inodes().owner(parent).gid)};
}

void inherit(Namespace& names, InodeId made, const bus::Attributes& attributes) {
  if (attributes != bus::Attributes()) set_attributes(names, made, attributes);
}

// Its parent must exist.
Result<InodeId> create_directory(StateUpdate& update, std::string_view path) {
  Result<InodeId> made = make_directory(update.names, path, false, update.shown);
  if (made) inherit(update.names, *made, inherited_attributes(update, path, FileType::directory));
  return made;
}

void create_parents(StateUpdate& update, std::string_view path, bool implicit) {
  for (std::size_t end = stand_in_path(update.names, path).size(); end < path.size(); end = path.find('/', end + 1)) {
    const Result<InodeId> made = create_directory(update, path.substr(0, end));
    CHECK(made, "the path and the quota were checked");
    if (implicit) (void)change_xattr(update.names, *made, bus::kImplicitXattr, kMarkValue);
  }
}

// Creates the directory if necessary, and sets one of its attributes. An object also gets its tags.
Decision mark_directory(StateUpdate& update, std::string_view path, std::string_view name, std::string_view value,
                        std::string_view tags = {}) {
  Namespace& names = update.names;
  // An ordinary directory of this name would prevent the first snapshot.
  if (fmt::format("{}/", path).starts_with(fmt::format("/{}/", kSnapshotsName)))
    return refusal(Code::refused, fmt::format("/{} is reserved for snapshots", kSnapshotsName));
  if (Result<> room = check_room_with_parents(names, path, 0); !room) return refusal(std::move(room).error());
  create_parents(update, path, name == bus::kObjectXattr);
  Result<InodeId> directory = names.find(path);
  const bool existed = directory.has_value();
  if (!existed) directory = create_directory(update, path);
  if (!directory) return refusal(std::move(directory).error());
  if (names.inode(*directory)->type != FileType::directory)
    return refusal(Code::not_a_directory, fmt::format("{} is a file", path));
  Xattrs wanted = read_xattrs(names, *directory).value_or(Xattrs());
  const Xattrs before = wanted;
  wanted[std::string(name)] = value;
  if (name == bus::kObjectXattr && update.rules().has_tags) wanted.erase(std::string(bus::kTagsXattr));
  if (!tags.empty()) wanted[std::string(bus::kTagsXattr)] = tags;
  if (Result<> set = wanted == before ? Result<>() : write_xattrs(names, *directory, wanted); !set)
    return refusal(std::move(set).error());
  if (existed) update.events.changed(*directory, "attributes");
  return update.finish_naming(NamedInode{*directory, {}});
}

// This is no change of the content, so it gives no job.
Decision replace_tags(StateUpdate& update, const bus::CommitFile& ask) {
  Result<std::string> path = ask.key.empty() ? ask.top : check_object_name(update.state, ask);
  if (!path) return refusal(std::move(path).error());
  Result<InodeId> found = ask.key.empty() ? find_top(update.names, *path) : update.names.find(*path);
  if (!found) return refusal(std::move(found).error());
  if (Result<> changeable = update.names.check_changeable(*found); !changeable)
    return refusal(std::move(changeable).error());
  if (find_xattr(update.names, *found, bus::kTagsXattr) != ask.tags) {
    if (Result<> set = change_xattr(update.names, *found, bus::kTagsXattr, ask.tags); !set)
      return refusal(Code::too_large, set.error().message);
    update.events.changed(*found, "attributes");
  }
  return Decision{.info = update.state.info(*found, {})};
}

// Returns the size of the new file.
Result<std::uint64_t> check_content(const MasterState& state, const CommitFileOp& op, std::string_view path) {
  using enum bus::CommitFile::Content;
  const bus::CommitFile& ask = op.request;
  if (ask.content == empty) return 0;
  if (ask.content == packed) {
    Result<ChunkHandle> pack = find_open_pack(state, ask.inode, {ask.offset, ask.size}, path);
    if (!pack) return fail(std::move(pack));
    return ask.size;
  }
  if (ask.content == unfinished) {
    // A restore may have lost the chunks of a file from an earlier epoch.
    if (!state.names().is_unfinished(ask.inode) || ask.inode < inodes_of(state.epoch()))
      return fail(Code::not_found, "{}: the upload was abandoned, or is already complete", path);
    if (ask.size > state.size_max() || ask.size < state.names().inode(ask.inode)->size)
      return fail(Code::invalid_argument, "{}: the upload does not have {} bytes", path, ask.size);
    return ask.size;
  }
  if (ask.content != copy) return fail(Code::invalid_argument, "{}: unknown kind of content", path);
  if (Result<> same = check_version(state, ask.source, ask.source_version); !same) return fail(std::move(same));
  Result<const Inode*> source = state.names().file(ask.source_version.inode);
  if (!source) return fail(std::move(source));
  if ((*source)->appends) return fail(Code::invalid_argument, "{} has been appended to", ask.source);
  Result<TreeChunks> tree = tree_chunks(state, ask.source_version.inode);
  if (!tree) return fail(std::move(tree));
  if (tree->digest != op.frozen) return fail(Code::conflict, "{}: a chunk changed after it was frozen", ask.source);
  return (*source)->size;
}

// Creates a file that shares the chunks of `source`, which it may replace. Inode 0 gives an empty file.
Decision create_sharing(StateUpdate& update, const CommitFileOp& op, const std::string& path, InodeId source,
                        std::uint64_t size) {
  const TreeChunks tree = source.value == 0 ? TreeChunks() : *tree_chunks(update.state, source);
  const std::optional<ChunkPart> part = source.value == 0 ? std::nullopt : update.chunks.part(source);
  Inode file = update.new_file(path, op.replicas, true);
  file.size = size;
  const Replacement replace{op.request.replace, update.trash_period(path, keep_for(path, op.keep))};
  Result<NamedInode> made = add_packed(update.names, path, file, replace, update.shown, update.holes_at(source, size));
  if (!made) return refusal(std::move(made).error());
  for (const TreeChunks::Place& place : tree.chunks) {
    update.chunks.share(place.handle, made->inode, place.index == 0 ? part : std::nullopt);
    update.names.change(made->inode)->chunks = place.index + 1;
    if (update.chunks.find(place.handle)->goal < file.replicas) update.chunks.set_goal(place.handle, file.replicas);
  }
  update.events.completed_as(path, made->inode);
  return update.finish_naming(std::move(made));
}

Decision name_content(StateUpdate& update, const CommitFileOp& op, const std::string& path, std::uint64_t size) {
  using enum bus::CommitFile::Content;
  const bus::CommitFile& ask = op.request;
  if (ask.content == unfinished) return apply_op(update, FinishFileOp{ask.inode, path, size, ask.replace, op.keep, {}});
  if (ask.content == packed)
    return apply_op(update, StoreFileOp{path, ask.replace, {}, {}, ask.inode, ask.offset, size, op.keep, op.replicas});
  return create_sharing(update, op, path, ask.content == copy ? ask.source_version.inode : InodeId{}, size);
}

// Whether the directory has no mode or owner that the next PUT would not give it again.
bool has_default_access(const StateUpdate& update, std::string_view path, InodeId directory) {
  const bus::Attributes usual = inherited_attributes(update, path, FileType::directory);
  const bus::FileInfo own = update.state.info(directory, {});
  const auto is_default = [](std::int64_t value, std::int64_t given) { return value < 0 || value == given; };
  return is_default(own.mode, usual.mode) && is_default(own.uid, usual.uid) && is_default(own.gid, usual.gid);
}

// Removes the directory at `path` and then its parents below `top`, for as long as they are implicit and empty.
void prune_directories(StateUpdate& update, std::string_view top, std::string_view path) {
  Namespace& names = update.names;
  for (; path.size() > top.size(); path = path.substr(0, path.rfind('/'))) {
    const InodeId directory = *names.find(path);
    if (names.inode(directory)->size > 0 || find_xattr(names, directory, bus::kImplicitXattr).empty() ||
        !find_xattr(names, directory, bus::kObjectXattr).empty() || is_referenced(update.state, directory))
      return;
    if (update.rules().keeps_directory_rules && !has_default_access(update, path, directory)) return;
    (void)discard_entry(names, *names.place(path), {update.now, 0}, update.shown);
  }
}

bool holds_anything(const MasterState& state, const std::string& path, InodeId directory) {
  if (state.names().usage(directory).files > 0) return true;
  const Result<bus::ListObjects::Reply> page = list_objects(state, {.top = path, .limit = 1});
  return !page || !page->entries.empty() || !page->next.empty();
}

}  // namespace

Decision apply_op(StateUpdate& update, const BeginObjectOp& op) {
  BeginFileOp begin = op.file;
  begin.path = stand_in_path(update.names, op.file.path);
  Decision decision = apply_op(update, begin);
  if (decision.ok())
    update.names.unfinished().extend(decision.info.inode, update.now + std::clamp<WallMs>(op.keep, 0, kObjectKeptMax));
  return decision;
}

std::optional<Decision> already_done(const MasterState& state, const CommitFileOp& op) {
  if (op.request.content != bus::CommitFile::Content::buckets) return std::nullopt;
  const Result<InodeId> root = find_top(state.names(), op.request.top);
  if (!root || find_xattr(state.names(), *root, bus::kBucketsXattr).empty()) return std::nullopt;
  return Decision{.info = state.info(*root, {})};
}

Decision apply_op(StateUpdate& update, const CommitFileOp& op) {
  using enum bus::CommitFile::Content;
  const bus::CommitFile& ask = op.request;
  if (ask.content == buckets) return mark_directory(update, ask.top, bus::kBucketsXattr, kMarkValue);
  if (ask.content == tags) return replace_tags(update, ask);
  if (ask.description.empty() || ask.description.size() > bus::CommitFile::kDescriptionMax)
    return refusal(Code::invalid_argument,
                   fmt::format("a description has 1 to {} bytes", bus::CommitFile::kDescriptionMax));
  if (!ask.tags.empty() &&
      ask.description.size() + bus::kTagsXattr.size() + ask.tags.size() > bus::CommitFile::kDescriptionMax)
    return refusal(Code::too_large, fmt::format("the metadata and the tags of an object have at most about {} bytes",
                                                bus::CommitFile::kDescriptionMax));
  Result<std::string> path = check_object_name(update.state, ask);
  if (!path) return refusal(std::move(path).error());
  if (ask.content == directory) {
    const Result<InodeId> there = find_top(update.names, *path);
    if (!ask.replace && there && !find_xattr(update.names, *there, bus::kObjectXattr).empty())
      return refusal(Code::already_exists, fmt::format("{} exists already", *path));
    return mark_directory(update, *path, bus::kObjectXattr, ask.description, ask.tags);
  }
  Result<std::uint64_t> size = check_content(update.state, op, *path);
  if (!size) return refusal(std::move(size).error());
  std::uint64_t holes = 0;
  if (ask.content == unfinished) holes = update.holes_at(ask.inode, *size);
  if (ask.content == copy) holes = update.holes_at(ask.source_version.inode, *size);
  if (Result<> room = check_room_with_parents(update.names, *path, *size - holes); !room)
    return refusal(std::move(room).error());
  create_parents(update, *path, true);
  const bus::Attributes inherited = inherited_attributes(update, *path, FileType::file);
  Decision decision = name_content(update, op, *path, *size);
  if (!decision.ok()) return decision;
  inherit(update.names, decision.info.inode, inherited);
  (void)change_xattr(update.names, decision.info.inode, bus::kObjectXattr, ask.description);
  if (!ask.tags.empty()) (void)change_xattr(update.names, decision.info.inode, bus::kTagsXattr, ask.tags);
  return decision;
}

Decision apply_op(StateUpdate& update, const RemoveFileOp& op) {
  using enum bus::RemoveFile::Target;
  const bus::RemoveFile& ask = op.request;
  if (ask.target < file || ask.target > bucket) return refusal(Code::invalid_argument, "unknown kind of target");
  Result<std::string> path = check_object_name(update.state, ask);
  if (!path) return refusal(std::move(path).error());
  const Result<InodeId> found = update.names.find(*path);
  if (!found) return {};
  const Inode& inode = *update.names.inode(*found);
  if (ask.target == file ? !inode.is_regular() : inode.type != FileType::directory) return {};
  if (Result<> changeable = update.names.check_changeable(*found); !changeable)
    return refusal(std::move(changeable).error());
  if (ask.target == directory) {
    (void)change_xattr(update.names, *found, bus::kObjectXattr, {});
    if (update.rules().has_tags) (void)change_xattr(update.names, *found, bus::kTagsXattr, {});
    (void)change_xattr(update.names, *found, bus::kImplicitXattr, kMarkValue);
    update.events.changed(*found, "attributes");
    prune_directories(update, ask.top, *path);
    return {};
  }
  if (ask.target == bucket && holds_anything(update.state, *path, *found))
    return refusal(Code::not_empty, fmt::format("{} is not empty", *path));
  const Decision removed = apply_op(update, RemoveOp{*path, true, keep_for(*path, op.keep)});
  if (!removed.ok()) return refusal(removed.error());
  if (!MUTANT("prune_in_second_op"))
    prune_directories(update, ask.top, std::string_view(*path).substr(0, path->rfind('/')));
  return {};
}

Result<> check_version(const MasterState& state, std::string_view path, bus::FileVersion version) {
  if (version.inode.value == 0) return {};
  const Result<InodeId> found = state.names().find(path);
  if (found && *found == version.inode && state.names().inode(*found)->ctime_ns == version.ctime_ns) return {};
  return fail(Code::conflict, "{} has changed meanwhile", path);
}

}  // namespace gfs::master
