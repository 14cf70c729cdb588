#include "bus/security/known_masters.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>

#include "base/home.h"

namespace gfs::bus {

namespace {

constexpr off_t kRememberedMax = 64 << 10;
constexpr std::size_t kRememberedServersMax = 6;  // with more, most early connections would stay unused

struct Remembered {
  std::uint64_t version = 0;
  std::vector<KnownMaster> masters;
  bool operator==(const Remembered&) const = default;
};

// Empty: this user has no home directory.
std::filesystem::path path_for(ClusterId cluster) {
  const std::string state = state_directory();
  return state.empty() ? "" : state + "/gfs/" + cluster.text() + ".masters";
}

// A file that is damaged, or that another user could have written, is ignored.
std::optional<Remembered> recall(const std::filesystem::path& path) {
  struct stat status{};
  if (::lstat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode) || status.st_size > kRememberedMax ||
      status.st_uid != ::geteuid() || (status.st_mode & 022) != 0)
    return std::nullopt;
  std::ifstream in(path);
  Remembered read;
  in >> read.version >> std::ws;
  for (std::string line; std::getline(in, line);) {
    const std::size_t blank = line.rfind(' ');
    const Result<PublicKey> key = PublicKey::parse(std::string_view(line).substr(blank + 1));
    if (blank == line.npos || !key) return std::nullopt;
    read.masters.push_back({line.substr(0, blank), *key});
  }
  if (read.masters.empty()) return std::nullopt;
  return read;
}

// A failure is no error of the command that is running.
void remember(const std::filesystem::path& path, const Remembered& now) {
  const std::optional<Remembered> before = recall(path);  // another process may have seen more
  if (before && (before->version > now.version || *before == now)) return;
  std::string text = std::to_string(now.version) + "\n";
  for (const KnownMaster& one : now.masters) text += one.address + " " + one.key.text() + "\n";
  std::error_code ignored;
  std::filesystem::create_directories(path.parent_path(), ignored);
  std::string temporary = path.string() + ".XXXXXX";
  const int file = ::mkstemp(temporary.data());
  if (file < 0) return;
  const bool written = ::write(file, text.data(), text.size()) == std::ssize(text);
  ::close(file);
  if (!written || ::rename(temporary.c_str(), path.c_str()) != 0) ::unlink(temporary.c_str());
}

void remember_servers(const std::filesystem::path& path, Keyring& keys) {
  keys.recall_servers(recall(path).value_or(Remembered()).masters);
  (void)keys.on_change([path, ring = &keys](bool) {
    std::vector<KnownMaster> servers = ring->known_servers();
    if (servers.empty()) return;  // the list has not arrived yet
    std::erase_if(servers, [](const KnownMaster& one) {
      return !one.address.starts_with("tcp://") || one.address.starts_with("tcp://127.");
    });
    if (servers.size() > kRememberedServersMax) servers.clear();
    if (servers == ring->recalled_servers()) return;
    remember(path, {0, servers});
    ring->recall_servers(std::move(servers));
  });
}

}  // namespace

void forget_newer_masters(const KeyFile& issued) {
  const std::filesystem::path path = path_for(issued.cluster);
  const std::optional<Remembered> known = recall(path);
  if (known && issued.version != 0 && known->version > issued.version) ::unlink(path.c_str());
}

std::shared_ptr<Keyring> remembering_keyring(KeyFile file) {
  const std::filesystem::path path = path_for(file.cluster);
  if (const std::optional<Remembered> known = recall(path); known && known->version >= file.version) {
    file.version = known->version;
    file.masters = known->masters;
  }
  file.beside = false;  // only a daemon listens beside its ports
  auto keys = std::make_shared<Keyring>(file);
  if (path.empty()) return keys;
  remember_servers(std::filesystem::path(path).replace_extension(".servers"), *keys);
  auto last = std::make_shared<Remembered>(file.version, file.masters);
  (void)keys->on_change([path, ring = keys.get(), last](bool) {
    Remembered now{ring->version(), ring->known_masters()};
    if (now == *last || now.masters.empty()) return;
    remember(path, now);
    *last = std::move(now);
  });
  return keys;
}

}  // namespace gfs::bus
