#include "client_cli/s3/page/visit.h"

#include "bus/codec/base64.h"
#include "client_cli/s3/protocol/text.h"
#include "client_cli/transfer/paths.h"

namespace gfs::s3::page {

namespace {

constexpr WallMs kViewLinkStep = 3'600'000, kViewLinkMs = 12 * kViewLinkStep;

}  // namespace

Result<std::string> Visit::path(std::string_view name) const {
  std::string path = call.parameter(name);
  if (path != "/" && (!path.starts_with('/') || !transfer::stays_below(path.substr(1)) || path.contains('\0')))
    return reject(kInvalidArgument, "a name cannot be empty, '.' or '..'");
  if (path.contains("/.gfs-")) return reject(kInvalidArgument, "names that begin with '.gfs-' are reserved");
  if (!shows(path)) return reject(kAccessDenied, "this gateway serves only {}", call.shared.settings.root);
  return path;
}

Result<std::string> Visit::entry_path(std::string_view name) const {
  Result<std::string> found = path(name);
  if (found == call.shared.settings.root) return reject(kAccessDenied, "the top folder cannot be changed");
  return found;
}

bool Visit::shows(std::string_view path) const {
  const std::string& root = call.shared.settings.root;
  return (path == root || path.starts_with(without_slash(root) + "/")) && !path.contains("/.gfs-");
}

Task<Object> Visit::require(std::string path, client::Objects::Use use) {
  Object found = co_await call.objects.look(path, use);
  if (found.kind != Object::Kind::file && found.kind != Object::Kind::directory)
    co_await reject(kMissing, "{} does not exist", path);
  co_return found;
}

Task<bool> Visit::has_trash(std::string directory) {
  co_return (co_await call.filesystem->policy(std::move(directory))).effective.trash_ms > 0;
}

Result<> Visit::aim_at(std::string_view path) {
  call.root = transfer::parent_of(path);
  call.target.key = transfer::base_name(path);
  if (is_utf8(call.target.key)) return {};
  return reject(kInvalidArgument, "the name of this file is not UTF-8; rename the file to open it here");
}

std::string Visit::view_link(std::string_view path) const {
  const WallMs until = call.shared.executor.wall_now() / kViewLinkStep * kViewLinkStep + kViewLinkMs;
  return tokens.link({grant.id, std::min(grant.until, until)}, path);
}

Result<Fields> parse_parameters(std::string_view query) {
  Fields parameters;
  for (const std::string_view parameter : split(query, '&')) {
    const auto [name, sent] = split_once(parameter, '=');
    const std::optional<std::string> value = percent_decode(sent);
    if (!value || !parameters.emplace(name, *value).second)
      return reject(kInvalidURI, "a parameter of the address is repeated, or is not percent-encoded");
  }
  return parameters;
}

std::string encoded(std::string_view path) { return percent_encode(path, "/"); }

HttpResponse json_response(const Json& json, unsigned status) {
  return {status, {{"content-type", "application/json"}}, json.dump(-1, ' ', false, Json::error_handler_t::replace)};
}

}  // namespace gfs::s3::page
