#include "master/cluster/keys/path_limit.h"

#include "master/state/namespace/hard_links.h"
#include "master/state/namespace/path.h"

namespace gfs::master {

namespace {

constexpr std::string_view kOwnSnapshotPrefix = "mirror:";
constexpr std::size_t kOwnSnapshotsMax = 16;

// The snapshot's source; nullptr if there is no such snapshot.
const Snapshots::Origin* origin_of(const Namespace& names, std::string_view snapshot) {
  const Result<InodeId> head = names.find(fmt::format("/{}/{}", kSnapshotsName, snapshot));
  return head ? names.snapshots().find(*head) : nullptr;
}

bool is_own_name(std::string_view snapshot) {
  return snapshot.starts_with(kOwnSnapshotPrefix) && !snapshot.contains('/');
}

// A free name fails here, because another key may create that snapshot before the request is executed.
Result<> check_own_snapshot(const Namespace& names, const bus::Identity& who, std::string_view snapshot) {
  const Snapshots::Origin* origin = is_own_name(snapshot) ? origin_of(names, snapshot) : nullptr;
  if (origin != nullptr && is_in(who.path, origin->path)) return {};
  if (origin == nullptr && is_own_name(snapshot)) return fail(Code::not_found, "there is no snapshot {}", snapshot);
  return with_advice(
      bus::kOutsideScopeAdvice,
      fail(Code::not_allowed, "snapshot {}: the key of {} is only for snapshots of {} whose names begin with '{}'",
           snapshot, who.name, who.path, kOwnSnapshotPrefix));
}

// The name of the snapshot that contains the path; empty if it is not below /.snapshots.
std::string_view snapshot_of(std::string_view path) {
  const std::string top = fmt::format("/{}/", kSnapshotsName);
  if (!path.starts_with(top)) return {};
  path.remove_prefix(top.size());
  return path.substr(0, path.find('/'));
}

// Named snapshots count against no quota of the directory, so their number is limited instead.
Result<> check_snapshot_count(const Namespace& names, const bus::Identity& who) {
  if (names.snapshots().directory().value == 0) return {};
  std::size_t count = 0;
  names.list(names.snapshots().directory(), {}, [&](std::string_view name, InodeId) {
    count += is_own_name(name) && check_own_snapshot(names, who, name) ? 1 : 0;
    return true;
  });
  if (count < kOwnSnapshotsMax) return {};
  return fail(Code::too_large, "the keys for {} already have {} snapshots, which is the limit", who.path, count);
}

}  // namespace

Result<> check_limit_path(const Namespace& names, std::string_view path) {
  const Result<InodeId> found = names.find(path);
  if (!found) return fail(Error(found.error()));
  if (path == "/") return fail(Code::invalid_argument, "a key is limited to a directory below /");
  if (names.inode(*found)->type != FileType::directory)
    return fail(Code::not_a_directory, "{} is not a directory", path);
  return {};
}

Result<> check_inside(const Namespace& names, const bus::Caller& caller, const bus::Places& places) {
  const bus::Identity& who = *caller.sender;
  if (!places.at.empty() || !places.below.empty()) {
    // The directory must exist. Otherwise, creating a file in it could create parents outside the limit.
    const Result<InodeId> directory = names.find(who.path);
    if (!directory) return fail(Error(directory.error()));
  }
  const auto outside = [&who](std::string_view what) {
    return with_advice(bus::kOutsideScopeAdvice, fail(Code::not_allowed, "{}: the key of {} is only for what is in {}",
                                                      what.empty() ? "/" : what, who.name, who.path));
  };
  // A copy may wait before it resolves its source, and by then the snapshot's name may belong to another key.
  const bool copies = !places.below.empty() || places.snapshot;
  const auto check_path = [&](std::string_view path, std::string_view what) -> Result<> {
    if (is_in(who.path, path)) return {};
    if (copies || snapshot_of(path).empty()) return outside(what);
    return check_own_snapshot(names, who, snapshot_of(path));
  };
  // Allow the ancestors, because a client that resolves links looks up each component of a path.
  for (std::string_view path : places.along) {
    if (path == "/" || is_in(path, who.path)) continue;
    if (Result<> allowed = check_path(path, path); !allowed) return allowed;
  }
  for (std::string_view path : places.at) {
    if (Result<> allowed = check_path(path, path); !allowed) return allowed;
  }
  for (std::string_view path : places.below) {
    if (!is_in(who.path, path) || path == who.path) return outside(path);
  }
  if (places.snapshot) {
    Result<> allowed = check_own_snapshot(names, who, *places.snapshot);
    const bool creates = !allowed && allowed.error().code == Code::not_found && !places.at.empty();
    if (creates) allowed = check_snapshot_count(names, who);
    if (!allowed) return allowed;
  }
  const auto check_inode = [&](InodeId inode) -> Result<> {
    std::string path = path_inside(names, inode, who.path);
    if (path.empty()) path = names.last_path_of(inode);
    if (path.empty()) return fail(Code::not_found, "file {} no longer exists", inode);
    const bool open_pack =
        path.ends_with(kOpenPackName) && (names.is_unfinished(inode) || names.packs().contains(inode));
    const std::string what = fmt::format("file {}", inode);
    return open_pack ? Result<>(outside(what)) : check_path(path, what);
  };
  for (InodeId inode : places.inodes) {
    // The files of a pack may have been moved to other directories.
    if (names.packs().contains(inode)) return outside(fmt::format("file {}", inode));
    if (Result<> allowed = check_inode(inode); !allowed) return allowed;
  }
  if (places.pack.value != 0) return check_inode(places.pack);
  return {};
}

bool may_list_snapshot(const bus::Caller& caller, std::string_view name, std::string_view source) {
  if (!caller.sender || caller.sender->path.empty()) return true;
  return name.starts_with(kOwnSnapshotPrefix) && is_in(caller.sender->path, source);
}

bool is_in_own_snapshot(const Namespace& names, InodeId inode, const bus::Caller& caller) {
  if (!caller.sender || caller.sender->path.empty() || names.inode(inode) == nullptr) return false;
  const std::string path = names.last_path_of(inode);
  return !snapshot_of(path).empty() && check_own_snapshot(names, *caller.sender, snapshot_of(path));
}

std::string path_for_caller(const Namespace& names, InodeId inode, const bus::Caller& caller) {
  if (!caller.sender || caller.sender->path.empty() || names.further_names().of(inode).empty())
    return names.path_of(inode);
  for (const InodeId name : names.names_of(inode)) {
    if (std::string path = entry_path(names, name); is_in(caller.sender->path, path)) return path;
  }
  return {};
}

void limit_keys(bus::Endpoint& endpoint, std::function<Result<const Namespace*>()> names) {
  endpoint.set_limit([names = std::move(names)](const bus::Caller& caller, const bus::Places& places) -> Result<> {
    Result<const Namespace*> there = names();
    if (!there) return fail(std::move(there));
    return check_inside(**there, caller, places);
  });
}

void add_ticket(bus::ChunkLayout& layout, const bus::Caller& caller, bus::Keyring* keys, bool changes, WallMs now) {
  if (!caller.sender || caller.sender->path.empty() || keys == nullptr) return;
  bus::Ticket ticket{.handle = layout.handle, .changes = changes, .until_ms = now + bus::kTicketMs};
  if (layout.packed) {
    ticket.begin = layout.offset;
    ticket.end = layout.offset + layout.length;
  }
  layout.ticket = bus::give_ticket(*keys, caller.sender->key, ticket, layout.members);
}

}  // namespace gfs::master
