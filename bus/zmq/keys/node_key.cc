#include "bus/zmq/keys/node_key.h"

#include <algorithm>
#include <filesystem>

#include "base/disk/scrub_interval.h"
#include "base/log.h"
#include "bus/security/machine_token.h"
#include "bus/security/roles.h"
#include "bus/zmq/keys/join_cluster.h"

namespace gfs::bus {

namespace {

Result<KeyFile> use_token(const std::string& text, const std::string& path, Role role) {
  Result<Token> token = token_for(role, text);
  if (!token) return fail(std::move(token));
  Result<KeyFile> joined = join_cluster(*token, path, role, MachineToken::parse(text).has_value());
  if (joined) (void)save_key_and_copy(*joined, path);
  if (joined)
    log::info("joined_cluster", {{"cluster", joined->cluster}, {"name", joined->name}, {"role", joined->role}});
  return joined;
}

// The token may simply have stayed in the settings since the first start, so it never keeps the daemon from starting.
// A used token is not tried again, because the masters that it names may have been removed since.
KeyFile keep_or_replace(KeyFile key, const std::string& text, const std::string& path, Role role) {
  const auto unused = [&](log::Level level, const std::string& why) {
    log::write_limited(level, "token_not_used", {{"key", path}, {"why", why}});
    return std::move(key);
  };
  const Result<Token> token = token_for(role, text);
  if (!token) return unused(log::Level::warn, token.error().message);
  if (token->cluster != key.cluster)
    return unused(log::Level::warn, "it is for another cluster; to join that cluster, use an empty directory");
  const PublicKey id = KeyPair::from(token->secret).key;
  if (id == key.token) return unused(log::Level::info, "it has been used already");
  const KeyStanding standing = check_key(key);
  if (standing == KeyStanding::accepted) {
    return unused(log::Level::info, "the key of " + key.name + " is still valid; to replace it, remove its file");
  }
  const bool other_masters = std::ranges::any_of(
      token->masters, [&](const KnownMaster& one) { return std::ranges::find(key.masters, one) == key.masters.end(); });
  if (standing == KeyStanding::unknown && !other_masters)
    return unused(log::Level::info, "no master answers; if the key turns out to be revoked, start this daemon again");
  Result<KeyFile> joined = use_token(text, path, role);
  return joined ? std::move(*joined) : unused(log::Level::warn, joined.error().text());
}

// An operator rotates a key by deleting its file and passing a new token.
bool is_rotation(const Result<KeyFile>& copy, const std::string& text, const std::string& path, Role role) {
  std::error_code unknown;
  if (text.empty() || std::filesystem::exists(std::filesystem::symlink_status(path, unknown))) return false;
  const Result<Token> token = token_for(role, text);
  return !copy || !token || KeyPair::from(token->secret).key != copy->token;
}

KeyFile with_pair(std::optional<KeyFile> file, Role role) {
  if (file) return std::move(*file);
  return {{}, std::string(name_of(role)), std::string(name_of(role)), KeyPair::random(), {}};
}

}  // namespace

Result<std::optional<KeyFile>> node_key(const std::string& directory, const std::string& token, Role role) {
  const std::string path = node_key_path(directory);
  Result<KeyFile> key = load_key_or_copy(path);
  if (is_rotation(key, token, path, role)) {
    Result<KeyFile> joined = use_token(token, path, role);
    // An old token may have stayed in the settings, and the file may have been lost.
    if (key && !joined && (joined.error().code == Code::not_allowed || joined.error().code == Code::refused)) {
      log::error("token_not_used", {{"why", joined.error().text()}, {"then", "the previous key is restored"}});
    } else {
      key = std::move(joined);
    }
  } else if (key && !token.empty()) {
    key = keep_or_replace(std::move(*key), token, path, role);
  } else if (!key && key.error().code == Code::not_found) {
    return std::nullopt;
  }
  if (!key) return fail(std::move(key));
  return std::move(*key);
}

NodeKey::NodeKey(const std::string& directory, Role role, std::optional<KeyFile> file)
    : path_(node_key_path(directory)),
      file_(with_pair(std::move(file), role)),
      saved_text_(file_.cluster.nil() ? "" : file_.text()),
      keys_(file_) {}

void NodeKey::watch_files(Executor& executor) {
  repair_key_and_copy(path_);
  tasks_.spawn(repair_files(&executor));
}

Task<> NodeKey::repair_files(Executor* executor) {
  while (true) {
    co_await executor->sleep(kScrubIntervalMin);
    // A deletion may be the first step of a rotation, so the next start decides.
    if (std::error_code unknown; std::filesystem::exists(path_, unknown)) repair_key_and_copy(path_);
  }
}

Result<> NodeKey::keep(ClusterId cluster, std::vector<KnownMaster> masters, bool beside) {
  if (cluster.nil()) return fail(Code::unavailable, "the cluster is not known yet");
  file_.cluster = cluster;
  file_.masters = std::move(masters);
  file_.beside = beside;
  // A new version alone is not worth a write, which stalls the daemon on a slow disk.
  if (file_.text() == saved_text_) return {};
  file_.version = keys_.version();
  Result<> saved = save_key_and_copy(file_, path_);
  if (saved) saved_text_ = file_.text();
  return saved;
}

}  // namespace gfs::bus
