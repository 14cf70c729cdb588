#include "client_cli/client/settings.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "base/home.h"
#include "bus/security/known_masters.h"

namespace gfs::client {

Result<std::shared_ptr<bus::Keyring>> keyring_of(const std::string& path) {
  Result<bus::KeyFile> file = bus::KeyFile::load(path);
  if (!file) return fail(std::move(file));
  return bus::remembering_keyring(std::move(*file));
}

Result<bool> metered_from_environment() {
  const char* given = std::getenv("GFS_METERED");
  const std::string_view text = given == nullptr ? "" : given;
  if (text.empty() || text == "0" || text == "1") return text == "1";
  return fail(Code::invalid_argument, "GFS_METERED: '{}' is neither 0 nor 1", text);
}

std::string own_key_path() {
  const char* config = std::getenv("XDG_CONFIG_HOME");
  if (config != nullptr && config[0] == '/') return std::string(config) + "/gfs/key";
  const char* home = std::getenv("HOME");
  return home == nullptr || home[0] == '\0' ? "" : std::string(home) + "/.config/gfs/key";
}

Result<std::string> use_key(Settings& settings, std::string path) {
  const bool own = path.empty();
  if (own) path = own_key_path();
  if (Result<> expanded = expand_home(path); !expanded) return fail(std::move(expanded));
  std::error_code unknown;
  if (path.empty() || (own && !std::filesystem::exists(path, unknown))) return std::string();
  Result<bus::KeyFile> key = bus::KeyFile::load(path);
  if (!key) return fail(std::move(key));
  std::shared_ptr<bus::Keyring> keys = bus::remembering_keyring(*key);
  // The addresses in the file come last: they may be outdated, or be the only ones that this machine can reach.
  std::vector<bus::KnownMaster> masters = keys->known_masters();
  masters.insert(masters.end(), key->masters.begin(), key->masters.end());
  // Do not use the default key for another cluster, which may have no keys.
  const auto named = [&](const bus::KnownMaster& one) {
    return ("," + settings.master + ",").find("," + one.address + ",") != std::string::npos;
  };
  if (own && !settings.master.empty() && std::ranges::none_of(masters, named)) return std::string();
  const bool any = settings.master.empty();
  for (const bus::KnownMaster& one : masters) {
    if (any && !named(one)) settings.master += (settings.master.empty() ? "" : ",") + one.address;
  }
  settings.keys = std::move(keys);
  return path;
}

}  // namespace gfs::client
