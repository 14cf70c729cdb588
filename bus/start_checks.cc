#include "bus/start_checks.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "bus/security/key_file.h"
#include "bus/security/machine_token.h"
#include "bus/zmq/keys/node_key.h"

namespace gfs::bus {

Result<> check_data_directory(const std::string& path) {
  const auto failed = [&](int number) {
    return fail(Code::invalid_argument, "--data {}: {}", path, std::strerror(number));
  };
  struct stat found{};
  if (::stat(path.c_str(), &found) != 0) return errno == ENOENT || errno == EACCES ? Result<>() : failed(errno);
  if (!S_ISDIR(found.st_mode)) return failed(ENOTDIR);
  if (::access(path.c_str(), R_OK | W_OK | X_OK) == 0) return {};
  // The daemon probably runs as the directory's owner.
  return errno == EACCES && found.st_uid != ::geteuid() && found.st_uid != 0 ? Result<>() : failed(errno);
}

Result<> check_node_key(const std::string& directory, const std::string& token, Role role) {
  const std::string path = node_key_path(directory);
  struct stat key{}, around{};
  const bool there = ::stat(path.c_str(), &key) == 0;
  if (!there && errno == EACCES) return {};
  if (there && key.st_uid != ::geteuid() && key.st_uid != 0) {
    if (::stat(directory.c_str(), &around) == 0 && around.st_uid != key.st_uid && around.st_uid != 0)
      return with_advice("give the key and its directory the same owner",
                         fail(Code::refused, "the key {} belongs to another user than its directory", path));
    if ((key.st_mode & 077) == 0) return {};
    return fail(Code::refused, "other users can read the key {}; run `chmod 600 {}`", path, path);
  }
  Result<KeyFile> loaded = there || token.empty() ? load_key_or_copy(path) : KeyFile::load(path);
  if (loaded) return {};
  if (loaded.error().code != Code::not_found) return fail(std::move(loaded));
  if (token.empty()) return {};
  const Result<Token> parsed = token_for(role, token);
  return parsed ? Result<>() : fail(Code::malformed, "--join: {}", parsed.error().message);
}

}  // namespace gfs::bus
