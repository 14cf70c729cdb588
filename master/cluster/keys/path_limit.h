// Authorizes the requests of directory-limited keys on masters and shadows.
#pragma once

#include "bus/endpoint.h"
#include "bus/security/ticket.h"
#include "master/state/state.h"

namespace gfs::master {

// The end of the path with which an open pack is begun. Such a pack holds files of other directories, too, so a key that
// is limited to a directory cannot refer to it by its inode.
inline constexpr std::string_view kOpenPackName = "/.gfs-open-pack";

// Checks that `path` is a directory other than the root. Fails with invalid_argument, not_found or not_a_directory.
Result<> check_limit_path(const Namespace& names, std::string_view path);

// Checks a request against the caller's limit. Fails with not_allowed, or with not_found if a file no longer exists.
Result<> check_inside(const Namespace& names, const bus::Caller& caller, const bus::Places& places);

// A limited key can create, read, list and remove the snapshots of its directory whose names begin with "mirror:". Other
// snapshots are out of its reach, so a stolen key cannot delete the directory's history.
bool may_list_snapshot(const bus::Caller& caller, std::string_view name, std::string_view source);

// Whether the inode belongs to a snapshot that the caller's limited key may read.
bool is_in_own_snapshot(const Namespace& names, InodeId inode, const bus::Caller& caller);

// The path of an inode. Of a file with several names, a limited key gets one inside its directory.
std::string path_for_caller(const Namespace& names, InodeId inode, const bus::Caller& caller);

// Makes the endpoint enforce the limits. Everything that `names` refers to must outlive the endpoint.
void limit_keys(bus::Endpoint& endpoint, std::function<Result<const Namespace*>()> names);

// Adds the ticket that the caller needs for the chunk, if it needs one.
void add_ticket(bus::ChunkLayout& layout, const bus::Caller& caller, bus::Keyring* keys, bool changes, WallMs now);

}  // namespace gfs::master
