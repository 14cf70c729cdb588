#include "client_cli/cli/commands/setup/service_keys.h"

#include <filesystem>

#include "bus/security/key_copy.h"
#include "bus/security/machine_token.h"
#include "bus/security/roles.h"
#include "bus/zmq/keys/join_cluster.h"
#include "bus/zmq/keys/node_key.h"

namespace gfs::cli {

namespace {

bool came_from(const bus::KeyFile& key, const bus::Token& token) {
  return key.token == bus::KeyPair::from(token.secret).key;
}

bool has_key_from(const std::string& directory, const bus::Token& token) {
  const Result<bus::KeyFile> key = bus::KeyFile::load(bus::node_key_path(directory));
  return key && came_from(*key, token);
}

Result<> check_cluster(const std::string& directory, const bus::Token& token) {
  const Result<bus::KeyFile> key = bus::load_key_or_copy(bus::node_key_path(directory));
  if (!key || key->cluster == token.cluster) return {};
  return fail(Code::refused,
              "{} belongs to another cluster than this token. To leave that cluster, stop the gfs services, move the "
              "directory away, and run this command again",
              directory);
}

Result<> check_master_directory(const ServiceDirectories& directories, const bus::Token& token) {
  if (!directories.master_in_use || has_key_from(directories.master, token))
    return check_cluster(directories.master, token);
  return fail(Code::refused,
              "this machine already has a master in {}. If it was removed from its cluster, stop gfs-master, move the "
              "directory away, and run this command again",
              directories.master);
}

// A key that the masters still accept is kept.
Result<bus::KeyFile> key_for(const std::string& directory, const bus::Token& token, bus::Role role, bool of_machine) {
  const std::string path = bus::node_key_path(directory);
  Result<bus::KeyFile> key = bus::KeyFile::load(path);
  if (!key && key.error().code != Code::not_found) return key;
  if (key && (came_from(*key, token) || bus::check_key(*key) == bus::KeyStanding::accepted)) return key;
  key = bus::join_cluster(token, path, role, of_machine);
  std::error_code ignored;
  if (!key && key.error().code == Code::refused) std::filesystem::remove(path + ".next", ignored);
  return key;
}

Result<ServiceKeys> keys_of_machine(const bus::MachineToken& token, const ServiceDirectories& directories) {
  Result<> fits = check_cluster(directories.chunkserver, token.chunkserver);
  if (fits && token.master) fits = check_master_directory(directories, *token.master);
  if (!fits) return fail(std::move(fits));
  Result<bus::KeyFile> chunkserver = key_for(directories.chunkserver, token.chunkserver, bus::kChunkserver, true);
  if (!chunkserver) return fail(std::move(chunkserver));
  ServiceKeys keys{token.name, {}, *chunkserver, !came_from(*chunkserver, token.chunkserver)};
  if (!token.master) return keys;
  Result<bus::KeyFile> master = key_for(directories.master, *token.master, bus::kMaster, true);
  if (!master) return fail(std::move(master));
  keys.master = std::move(*master);
  return keys;
}

// The token does not show its role, but a master refuses it for the wrong role without using it up.
Result<ServiceKeys> key_of_daemon(const bus::Token& token, const ServiceDirectories& directories) {
  if (Result<> fits = check_cluster(directories.chunkserver, token); !fits) return fail(std::move(fits));
  Result<bus::KeyFile> chunkserver = key_for(directories.chunkserver, token, bus::kChunkserver, false);
  if (chunkserver && came_from(*chunkserver, token)) return ServiceKeys{{}, {}, std::move(*chunkserver)};
  if (!chunkserver && chunkserver.error().code != Code::refused) return fail(std::move(chunkserver));
  if (check_master_directory(directories, token)) {
    Result<bus::KeyFile> master = key_for(directories.master, token, bus::kMaster, false);
    if (master && came_from(*master, token)) return ServiceKeys{{}, std::move(*master), {}};
    if (!master && master.error().code != Code::refused) return fail(std::move(master));
  }
  if (!chunkserver) return fail(std::move(chunkserver));
  return ServiceKeys{{}, {}, std::move(*chunkserver), true};
}

}  // namespace

Result<ServiceKeys> obtain_service_keys(const std::string& token, const ServiceDirectories& directories) {
  if (const Result<bus::MachineToken> machine = bus::MachineToken::parse(token))
    return keys_of_machine(*machine, directories);
  Result<bus::Token> plain = bus::Token::parse(token);
  if (!plain) return fail(std::move(plain));
  return key_of_daemon(*plain, directories);
}

}  // namespace gfs::cli
