#include "master/keys/path_limit.h"

#include "master/namespace/path.h"

namespace gfs::master {

namespace {

constexpr std::string_view kOwnSnapshotPrefix = "mirror:";
constexpr std::size_t kOwnSnapshotsMax = 16;

// The snapshot's source; nullptr if there is no such snapshot.
const Snapshots::Origin* origin_of(const Namespace& names, std::string_view snapshot) {
  const Result<InodeId> head = names.find(fmt::format("/{}/{}", kSnapshotsName, snapshot));
  return head ? names.snapshots().find(*head) : nullptr;
}

// A name that is still free counts, so that the caller can create the snapshot, or gets not_found.
bool may_use_snapshot(const Namespace& names, std::string_view directory, std::string_view snapshot) {
  if (!snapshot.starts_with(kOwnSnapshotPrefix) || snapshot.contains('/')) return false;
  const Snapshots::Origin* origin = origin_of(names, snapshot);
  return origin == nullptr || is_in(directory, origin->path);
}

bool in_own_snapshot(const Namespace& names, std::string_view directory, std::string_view path) {
  const std::string top = fmt::format("/{}/", kSnapshotsName);
  // Until the first snapshot is made, an ordinary directory can have that name.
  if (!path.starts_with(top) || (names.snapshots().directory().value == 0 && names.find(top.substr(0, top.size() - 1))))
    return false;
  path.remove_prefix(top.size());
  return may_use_snapshot(names, directory, path.substr(0, path.find('/')));
}

// Named snapshots count against no quota of the directory, so their number is limited instead.
Result<> check_snapshot_count(const Namespace& names, std::string_view directory) {
  if (names.snapshots().directory().value == 0) return {};
  std::size_t count = 0;
  names.list(names.snapshots().directory(), {}, [&](std::string_view name, InodeId) {
    count += may_use_snapshot(names, directory, name) ? 1 : 0;
    return true;
  });
  if (count < kOwnSnapshotsMax) return {};
  return fail(Code::too_large, "the keys for {} already have {} snapshots, which is the limit", directory, count);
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
    // Else who makes something in it would make what is above it, too.
    const Result<InodeId> directory = names.find(who.path);
    if (!directory) return fail(Error(directory.error()));
  }
  const auto outside = [&who](std::string_view what) {
    return fail(Code::not_allowed, "{}: the key of {} is only for what is in {}", what, who.name, who.path);
  };
  const auto inside = [&](std::string_view path) {
    return is_in(who.path, path) || in_own_snapshot(names, who.path, path);
  };
  // Who looks for links asks for each directory on the way.
  for (std::string_view path : places.along) {
    if (path != "/" && !inside(path) && !is_in(path, who.path)) return outside(path);
  }
  for (std::string_view path : places.at) {
    if (!inside(path)) return outside(path);
  }
  for (std::string_view path : places.below) {
    if (!is_in(who.path, path) || path == who.path) return outside(path);
  }
  if (places.snapshot) {
    if (!may_use_snapshot(names, who.path, *places.snapshot)) {
      return fail(Code::not_allowed,
                  "snapshot {}: the key of {} is only for snapshots of {} whose names begin with '{}'",
                  *places.snapshot, who.name, who.path, kOwnSnapshotPrefix);
    }
    const bool creates = !places.at.empty() && origin_of(names, *places.snapshot) == nullptr;
    // A snapshot of a snapshot would have its source outside the directory, and the key could not remove it.
    if (creates && !is_in(who.path, places.at.front())) return outside(places.at.front());
    if (Result<> room = creates ? check_snapshot_count(names, who.path) : Result<>(); !room) return room;
  }
  const auto check_inode = [&](InodeId inode) -> Result<> {
    const std::string path = names.last_path_of(inode);
    if (path.empty()) return fail(Code::not_found, "file {} no longer exists", inode);
    const bool open_pack =
        path.ends_with(kOpenPackName) && (names.is_unfinished(inode) || names.packs().contains(inode));
    return inside(path) && !open_pack ? Result<>() : outside(fmt::format("file {}", inode));
  };
  for (InodeId inode : places.inodes) {
    // Its parts may have gone elsewhere since.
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
