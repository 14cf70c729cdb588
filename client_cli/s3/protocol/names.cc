#include "client_cli/s3/protocol/names.h"

#include <arpa/inet.h>

#include <algorithm>

#include "bus/codec/base64.h"
#include "bus/messages/client/object.h"
#include "client_cli/s3/protocol/errors.h"
#include "client_cli/s3/protocol/text.h"

namespace gfs::s3 {

Result<Target> parse_target(std::string_view text, std::string_view host, std::string_view domain) {
  const auto [path, query] = split_once(text, '?');
  const std::optional<std::string> decoded = percent_decode(path);
  if (!decoded || !path.starts_with('/') || !is_utf8(*decoded))
    return reject(kInvalidURI, "the path is not percent-encoded UTF-8");
  Target target{std::string(path), *decoded};
  const std::string name = host_name(host), suffix = "." + lowercase(domain);
  const std::string_view rest = std::string_view(*decoded).substr(1);
  target.by_host = !domain.empty() && name.ends_with(suffix);
  target.bucket =
      target.by_host ? name.substr(0, name.size() - suffix.size()) : std::string(split_once(rest, '/').first);
  target.key = target.by_host ? rest : split_once(rest, '/').second;
  if ((target.by_host || !rest.empty()) && !is_visible_name(target.bucket))
    return reject(kInvalidBucketName, "no bucket can have this name");
  Result<Fields> parameters = parse_query(query);
  if (!parameters) return fail(std::move(parameters));
  target.query = *std::move(parameters);
  return target;
}

Result<Fields> parse_query(std::string_view query) {
  Fields parameters;
  for (const std::string_view sent : split(query, '&')) {
    std::string parameter(sent);
    std::ranges::replace(parameter, '+', ' ');
    const auto key = percent_decode(split_once(parameter, '=').first),
               value = percent_decode(split_once(parameter, '=').second);
    if (!key || !value || !is_utf8(*value)) return reject(kInvalidURI, "the query is not percent-encoded UTF-8");
    if (!parameters.emplace(*key, *value).second) return reject(kInvalidArgument, "the parameter {} is repeated", *key);
  }
  return parameters;
}

std::string host_name(std::string_view host) {
  return lowercase(host.starts_with('[') ? split_once(host.substr(1), ']').first : split_once(host, ':').first);
}

bool is_local_host(std::string_view host, std::string_view domain) {
  const std::string name = host_name(host);
  in_addr address{};
  return name == "localhost" || name.contains(':') || ::inet_pton(AF_INET, name.c_str(), &address) == 1 ||
         (!domain.empty() && ("." + name).ends_with("." + lowercase(domain)));
}

bool is_visible_name(std::string_view name) {
  constexpr std::size_t kNameMax = 255;
  return !name.empty() && name.size() <= kNameMax && name != "." && name != ".." && !name.starts_with(".gfs-") &&
         !name.contains('\0') && !name.contains('/') && is_utf8(name);
}

Result<> check_key(std::string_view key) {
  if (key.size() > bus::ListObjects::kKeyMax)
    return reject(kKeyTooLongError, "a key has at most {} bytes", bus::ListObjects::kKeyMax);
  do {
    const auto [name, rest] = split_once(key, '/');
    if (!is_visible_name(name))
      return reject(kInvalidArgument,
                    "a key must be a valid path: each name in it has 1 to 255 bytes of UTF-8 without NUL, is neither "
                    "'.' nor '..', and does not begin with '.gfs-'");
    key = rest;
  } while (!key.empty());
  return {};
}

}  // namespace gfs::s3
