// Exchanges a single-use token for a key.
#pragma once

#include "bus/security/key_file.h"

namespace gfs::bus {

// Generates a key pair, registers the public key with a master, and saves the key to `path`. Blocks for up to 20 s, so
// call it only from main() or a CLI command. Until the master confirms, the pair is stored in `path`.next, so the same
// token can be retried after a crash. `fits` is the set of acceptable roles. See KeyFile for `of_machine`.
//   not_allowed: no master accepts the token, because it was revoked or has expired
//   refused: the token was used for another key, or is for another role
//   unreachable: no master replies
Result<KeyFile> join_cluster(const Token& token, const std::string& path, Roles fits, bool of_machine = false);

// Asks the masters of the key file whether they accept its key. Blocks for up to 5 s.
enum class KeyStanding : std::uint8_t { accepted, refused, unknown };
KeyStanding check_key(const KeyFile& key);

}  // namespace gfs::bus
