// KeyFile: a TOML file with a key pair, and the addresses and public keys of the cluster's masters.
//
// The file grants everything that the key permits, so it is refused if it belongs to another user or others can read
// it. A symbolic link is followed, and these checks apply to its target.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "bus/security/token.h"

namespace gfs::bus {

inline constexpr std::string_view kKeyExposedAdvice =
    "restrict its mode; if others may have copied it, also run `key renew`";

struct KeyFile {
  ClusterId cluster;
  std::string name;  // the display name of the key
  std::string role;
  KeyPair pair;
  std::vector<KnownMaster> masters;
  bool beside = false;  // a node wrote the file while its cluster was migrating to keys
  // The version of the key list that `masters` came from (endorsement.h). This field and the following ones are stored
  // as TOML comments.
  std::uint64_t version = 0;
  PublicKey token = {};     // the public key of the token that was used for this key; nil: not known
  bool of_machine = false;  // it came from a MachineToken, so `name` is also the name of the chunkserver

  // Fails with not_found, malformed, refused (other users can read the file, or another user owns it), or
  // invalid_argument (`path` is a token or a key rather than a path). No error quotes a secret.
  static Result<KeyFile> load(const std::string& path);
  // Replaces the file atomically and durably, with mode 0600. Creates its directory with mode 0700 if necessary.
  Result<> save(const std::string& given) const;

  std::string text() const;
  static Result<KeyFile> parse(std::string_view text, std::string name = "key file");
};

// These read and write any secret as KeyFile::load() and save() do. already_exists: without `replace`.
Result<std::string> read_private_file(const std::string& path);
Result<> write_private_file(const std::string& path, std::string_view content, bool replace);

// Saves a daemon's key file with the current masters. `beside` is true while the cluster migrates to keys.
using KeepKey = std::function<Result<>(ClusterId cluster, std::vector<KnownMaster> masters, bool beside)>;

// The result of MakeAdmin, which generates an admin key and writes its key file.
struct AdminKey {
  PublicKey key;
  std::string path;
};
using MakeAdmin = std::function<Result<AdminKey>(ClusterId cluster, std::vector<KnownMaster> masters)>;

// What an operator can do if a daemon cannot load its key. `otherwise` is for a key that is missing or damaged.
std::string_view advice_on_key(const Error& error, std::string_view otherwise);

}  // namespace gfs::bus
