// Requires an admin key even while a migrating cluster still accepts clients without keys. This is necessary because a
// backup contains the master's secret key.
#pragma once

#include "bus/endpoint.h"
#include "master/state/keys/key_table.h"

namespace gfs::master {

inline Result<> check_admin(const KeyTable& keys, const bus::Caller& caller) {
  if (keys.empty() || (caller.sender && caller.sender->role == bus::kAdmin)) return {};
  return fail(Code::not_allowed,
              "this needs an admin's key, even while keys are not yet required; give it with `gfs-cli --key FILE`");
}

}  // namespace gfs::master
