// How the holder of a token gets a key of its own from the masters, on any bus.
#pragma once

#include "base/random.h"
#include "base/runtime/executor.h"
#include "base/runtime/task.h"
#include "bus/bus.h"
#include "bus/security/keyring.h"

namespace gfs::bus {

// The key with which the holder of this token connects.
KeyFile guest_key(const Token& token);

// Registers `own` with the masters, and returns its key file. Tries for up to 20 s. `bus` uses `guest`, the keyring of
// guest_key(). `fits` is the set of roles that the caller accepts.
//   not_allowed: no master accepts the token: it was withdrawn, or has expired
//   refused: it was used for another key, or is for another role
//   unavailable: a machine of that name is running · unreachable: no master answers
Task<KeyFile> request_key(Executor& executor, Random& random, Bus& bus, Keyring& guest, Token token, KeyPair own,
                          Roles fits);

}  // namespace gfs::bus
