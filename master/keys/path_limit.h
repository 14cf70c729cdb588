// What a key that is limited to a directory may ask a master or a shadow for.
#pragma once

#include "bus/endpoint.h"
#include "bus/security/ticket.h"
#include "master/state/state.h"

namespace gfs::master {

// The end of the path with which an open pack is begun. Such a pack holds files of other directories, too, so a key that
// is limited to a directory cannot refer to it by its inode.
inline constexpr std::string_view kOpenPackName = "/.gfs-open-pack";

// invalid_argument, not_found, not_a_directory: it is no directory below the root.
Result<> check_limit_path(const Namespace& names, std::string_view path);

// not_allowed; not_found: the file is gone.
Result<> check_inside(const Namespace& names, const bus::Caller& caller, const bus::Places& places);

// A limited key can create, read, list and remove the snapshots of its directory whose names begin with "mirror:". Other
// snapshots are out of its reach, so a stolen key cannot delete the directory's history.
bool may_list_snapshot(const bus::Caller& caller, std::string_view name, std::string_view source);

// Whether the inode belongs to a snapshot that the caller's limited key may read.
bool is_in_own_snapshot(const Namespace& names, InodeId inode, const bus::Caller& caller);

// The path of an inode. Of a file with several names, a limited key gets one inside its directory.
std::string path_for_caller(const Namespace& names, InodeId inode, const bus::Caller& caller);

// Holds keys to their limits there. Everything outlives the endpoint.
void limit_keys(bus::Endpoint& endpoint, std::function<Result<const Namespace*>()> names);

// Adds the ticket that the caller needs for the chunk, if it needs one.
void add_ticket(bus::ChunkLayout& layout, const bus::Caller& caller, bus::Keyring* keys, bool changes, WallMs now);

}  // namespace gfs::master
