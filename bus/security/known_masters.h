// What a client remembers of a cluster's masters between its runs, like the known_hosts file of ssh.
//
//   $XDG_STATE_HOME/gfs/CLUSTER.masters   the version of the key list, then one line for each master: address and key
//   $XDG_STATE_HOME/gfs/CLUSTER.servers   the same for the chunkservers of a small site, with the version 0
//
// The key file itself is never rewritten: it may be read-only, and it holds the only copy of a secret. Without this file
// a client still works; it then needs the address of a current master, and has not seen any removal.
#pragma once

#include <memory>

#include "bus/security/keyring.h"

namespace gfs::bus {

// Returns the keyring of a key file, with the remembered masters if those are newer. It remembers what it learns later.
std::shared_ptr<Keyring> remembering_keyring(KeyFile file);

// A key that was just issued overrides remembered masters that claim to be newer, such as those of a test restore.
void forget_newer_masters(const KeyFile& issued);

}  // namespace gfs::bus
