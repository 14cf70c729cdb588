#include "bus/zmq/keys/socket_files.h"

#include <sys/stat.h>
#include <unistd.h>

#include <ctime>
#include <filesystem>

#include "base/random.h"
#include "bus/zmq/zmq_receiver.h"

namespace gfs::bus {

namespace {

constexpr std::string_view kSocketDirectory = "/gfs-chunkserver";
constexpr std::time_t kBindSeconds = 60;  // a younger socket may not be listening yet

bool is_private_directory(const std::string& path) {
  if (::mkdir(path.c_str(), 0700) == 0) (void)::chmod(path.c_str(), 0755);
  struct stat status{};
  return ::lstat(path.c_str(), &status) == 0 && S_ISDIR(status.st_mode) && status.st_uid == ::geteuid() &&
         (status.st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

// A server that was killed has left its files behind.
void remove_dead_sockets(const std::string& directory) {
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    struct stat status{};
    const bool is_old =
        ::lstat(at->path().c_str(), &status) == 0 && status.st_mtime + kBindSeconds < std::time(nullptr);
    if (is_old && is_dead_socket(at->path())) ::unlink(at->path().c_str());
  }
}

}  // namespace

SocketFiles::~SocketFiles() {
  for (const std::string& path : paths_) ::unlink(path.c_str());
}

Result<Address> SocketFiles::add() {
  for (const std::string& parent : {std::string("/run"), fmt::format("/run/user/{}", ::geteuid())}) {
    const std::string directory = parent + std::string(kSocketDirectory);
    if (!is_private_directory(directory)) continue;
    if (paths_.empty()) remove_dead_sockets(directory);
    return "ipc://" + paths_.emplace_back(fmt::format("{}/{:016x}", directory, Random::seed_from_machine()));
  }
  return fail(Code::refused, "/run{} is not a directory that only this user can write", kSocketDirectory);
}

void SocketFiles::open_to_all() const {
  for (const std::string& path : paths_) (void)::chmod(path.c_str(), 0666);
}

bool SocketFiles::is_valid(const Address& address) {
  return address.starts_with("ipc:///run/") && !address.contains("..") &&
         std::string_view(address).substr(0, address.rfind('/')).ends_with(kSocketDirectory);
}

}  // namespace gfs::bus
