// Token: a one-line invitation to join a cluster. It holds the addresses and keys of the masters, and a single-use
// secret. The secret is the seed of a key pair that is authorized only for `key.join`.
//
//   gfs1.<base64, as in URLs>   secret 32, cluster 16, n u8, n x {master's key 32, length u8, address}, CRC32C
//
// Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/id.h"
#include "bus/messages/types.h"
#include "bus/security/key.h"

namespace gfs::bus {

struct KnownMaster {
  Address address;
  PublicKey key;
  bool operator==(const KnownMaster&) const = default;
};

struct Token {
  static constexpr std::size_t kMastersMax = 9;

  Secret secret;
  ClusterId cluster;
  std::vector<KnownMaster> masters;

  std::string text() const;
  // Whether `text` is meant as a token, complete or not, rather than as an address such as gfs1.lan:7500.
  static bool looks_like_one(std::string_view text);
  // Accepts what unwrap_token() accepts. malformed: a part is missing, or it was changed. Never repeats the token.
  static Result<Token> parse(std::string_view pasted);
};

// Returns a token without what mail, chat and terminals add to it: white space, line breaks, quotes, invisible
// characters, and a full stop at its end. The token's checksum shows whether the rest is intact.
std::string unwrap_token(std::string_view pasted);

// For a text that is not a whole token.
inline constexpr std::string_view kBadTokenAdvice =
    "copy the whole token again, or ask an admin for a new one (`key invite`)";

}  // namespace gfs::bus
