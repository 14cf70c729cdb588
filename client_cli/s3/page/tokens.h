// The sessions and links of the page. Both are signed with the gateways' shared secret, so no gateway stores them.
//
// They only name an access key. The cluster decides what that key may do, and whether it has been revoked. Pure.
#pragma once

#include "base/time.h"
#include "client_cli/client/objects/access_keys.h"
#include "client_cli/s3/protocol/errors.h"

namespace gfs::s3::page {

inline constexpr ErrorCode kNotSignedIn{401, "NotSignedIn"};
inline constexpr ErrorCode kInvalidLink{403, "InvalidLink"};
inline constexpr ErrorCode kExpiredLink{410, "ExpiredLink"};

// The permission to act as an access key until a time.
struct Grant {
  std::string id;  // empty if the gateway has no secret file
  WallMs until = 0;
};

class Tokens {
 public:
  // A token is valid only at gateways with the same root.
  Tokens(const client::AccessKeys& keys, std::string root) : keys_(keys), root_(std::move(root)) {}

  bool is_secret_of(std::string_view id, std::string_view secret) const;

  std::string session(const Grant& grant) const { return token(grant, "session"); }
  Result<Grant> check_session(std::string_view token, WallMs now) const;

  // Returns a relative URL at which the file can be read.
  std::string link(const Grant& grant, std::string_view path) const;
  Result<Grant> check_link(std::string_view token, std::string_view path, WallMs now) const;

 private:
  // "ID.UNTIL.SIGNATURE". The subject of a link is its path, which begins with a slash.
  std::string token(const Grant& grant, std::string_view subject) const;
  std::optional<Grant> verify(std::string_view sent, std::string_view subject) const;

  client::AccessKeys keys_;
  std::string root_;
};

}  // namespace gfs::s3::page
