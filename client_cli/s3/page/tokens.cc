#include "client_cli/s3/page/tokens.h"

#include <sodium.h>

#include "base/text.h"
#include "client_cli/s3/protocol/text.h"

namespace gfs::s3::page {

namespace {

bool is_same_secret(std::string_view one, std::string_view other) {
  return one.size() == other.size() && sodium_memcmp(one.data(), other.data(), one.size()) == 0;
}

}  // namespace

bool Tokens::is_secret_of(std::string_view id, std::string_view secret) const {
  return keys_.knows(id) && is_same_secret(keys_.secret_key(id), secret);
}

Result<Grant> Tokens::check_session(std::string_view token, WallMs now) const {
  const std::optional<Grant> grant = verify(token, "session");
  if (!grant) return reject(kNotSignedIn, "you are not signed in");
  if (now >= grant->until) return reject(kNotSignedIn, "your session has expired");
  return *grant;
}

std::string Tokens::link(const Grant& grant, std::string_view path) const {
  return fmt::format("file?path={}&token={}", percent_encode(path, "/"), token(grant, path));
}

Result<Grant> Tokens::check_link(std::string_view token, std::string_view path, WallMs now) const {
  const std::optional<Grant> grant = path.starts_with('/') ? verify(token, path) : std::nullopt;
  if (!grant) return reject(kInvalidLink, "this link is incomplete, or it is not from this gateway");
  if (now >= grant->until) return reject(kExpiredLink, "this link expired on {}", http_date(grant->until));
  return *grant;
}

std::string Tokens::token(const Grant& grant, std::string_view subject) const {
  const std::string text =
      fmt::format("{} {} {} {}", percent_encode(grant.id), grant.until, percent_encode(root_), percent_encode(subject));
  return fmt::format("{}.{}.{}", grant.id, grant.until, keys_.page_signature(text));
}

std::optional<Grant> Tokens::verify(std::string_view sent, std::string_view subject) const {
  const auto [id, rest] = split_once(sent, '.');
  const Grant grant{std::string(id), parse_integer<WallMs>(split_once(rest, '.').first).value_or(0)};
  return is_same_secret(token(grant, subject), sent) ? std::optional(grant) : std::nullopt;
}

}  // namespace gfs::s3::page
