// Ticket: a permission from a master that gives a directory-limited key access to one chunk for a minute.
//
// Masters and servers know each other's public keys, so each pair has a shared secret. The master uses it to compute a
// seal (a MAC) for each server, which no third party can forge or verify. Keys without a limit need no tickets.
#pragma once

#include <string>
#include <vector>

#include "base/time.h"
#include "bus/messages/places.h"
#include "bus/messages/types.h"
#include "bus/security/keyring.h"

namespace gfs::bus {

inline constexpr std::int64_t kTicketMs = 60'000;

struct Ticket {
  ChunkHandle handle;
  std::uint64_t begin = 0, end = ~std::uint64_t{0};  // the permitted byte range of the chunk
  bool changes = false;                              // the holder may also write
  std::int64_t until_ms = 0;                         // the expiry time, on the master's clock
};

// Issues a ticket that is valid at all members of the chunk whose keys are known. `keys` is the master's keyring.
std::string give_ticket(Keyring& keys, const PublicKey& holder, const Ticket& ticket,
                        const std::vector<Member>& members);

// Checks on a chunkserver that the ticket permits this access now.
//   not_allowed: the ticket does not cover the access, or its issuer is not a master
//   stale_version: the ticket has expired, or its issuer is unknown
Result<> check_ticket(Keyring& keys, const PublicKey& holder, std::string_view text, const Places::Part& part,
                      std::int64_t now_ms);

}  // namespace gfs::bus
