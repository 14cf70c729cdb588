// The two steps by which a simulated node or user gets a key: `gfs-cli key invite`, and joining with the token.
//
// One thread.
#pragma once

#include <string>

#include "base/random.h"
#include "bus/security/key_file.h"
#include "bus/security/token.h"
#include "client_cli/client/admin.h"
#include "tests/sim/environment/sim_bus.h"

namespace gfs::sim {

struct Invitation {
  std::string name;
  bus::Role role = bus::kClient;
  std::string path = {};  // restricts the key to this directory; empty: no restriction
};

// Creates a token that is valid for an hour.
Task<bus::Token> invite(client::Admin& admin, Random& random, Invitation invitation);

// Registers `pair` from a process on `host`, and returns its key file. `fits` is the set of acceptable roles.
Task<bus::KeyFile> redeem(bus::SimNetwork& network, Executor& executor, Random& random, std::string host,
                          bus::Token token, bus::KeyPair pair, bus::Roles fits);

}  // namespace gfs::sim
