// What the services for mounts need to know of a caller's key. The texts are empty in a cluster without keys.
#pragma once

#include <string>

#include "bus/handler.h"
#include "bus/security/identity.h"

namespace gfs::master {

inline std::string key_name_of(const bus::Caller& caller) {
  return caller.sender ? caller.sender->name : std::string();
}
// The directory to which the key is limited; empty: it has no limit.
inline std::string limit_of(const bus::Caller& caller) { return caller.sender ? caller.sender->path : std::string(); }
inline bool is_reader(const bus::Caller& caller) { return (caller.role & bus::kWriters) == 0; }

}  // namespace gfs::master
