// Creates the tokens with which daemons, machines and people obtain their keys.
#pragma once

#include "bus/security/machine_token.h"
#include "client_cli/client/admin.h"

namespace gfs::client {

struct Invitation {
  std::string name;
  bus::Role role = bus::kClient;
  Duration time = 1h;
  std::string path = {};
};

// unavailable: no master knows an address at which others can reach it. Also the errors of bus::InviteKey.
Task<bus::Token> invite(Admin& admin, Invitation invitation, bus::Secret secret);

struct MachineInvitation {
  std::string name;
  bool master = false;
  Duration time = 1h;
};

Result<> check_machine_name(const std::string& name);

// Does not look at the machines that exist.
Task<bus::MachineToken> invite_machine(Admin& admin, MachineInvitation invitation);

// Uses a token to make a given key pair a key of the cluster. It blocks, and runs its own loop.
Result<> register_key_pair(const bus::Token& token, const bus::KeyPair& pair, bus::Role role);

}  // namespace gfs::client
