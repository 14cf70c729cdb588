// Identity: the sender of a message, as authenticated by the key of its connection. In a cluster without keys, messages
// have no identity, and the claims in their envelopes are trusted.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "bus/messages/types.h"
#include "bus/security/key.h"

namespace gfs::bus {

struct Identity {
  PublicKey key;
  std::string name;
  Role role = kClient;
  std::string node;       // the id of the server or master that owns the key; empty: not bound to a node
  std::string path = {};  // the directory to which the key is limited; empty: no limit
};

// For a request that a key's `path` does not allow.
inline constexpr std::string_view kOutsideScopeAdvice = "use a path inside that directory, or another key (--key FILE)";

}  // namespace gfs::bus
