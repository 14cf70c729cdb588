// NodeKey: the key of a daemon, and its file in the data directory.
//
// A cluster may begin to use keys while it runs. So a daemon without a key has one ready, and writes it down when it is
// used for the first time.
//
// Owned by the composition root; outlives the buses.
#pragma once

#include <optional>
#include <string>

#include "bus/security/key_file.h"
#include "bus/security/keyring.h"

namespace gfs::bus {

inline std::string node_key_path(const std::string& directory) { return directory + "/key"; }

// Returns the key in the directory. If there is none, or it no longer works, the token gets a new one, which is saved
// there. Nothing: there is neither a key nor a token. The errors are those of KeyFile::load() and join_cluster().
Result<std::optional<KeyFile>> node_key(const std::string& directory, const std::string& token, Role role);

class NodeKey {
 public:
  // `file`: what is there.
  NodeKey(const std::string& directory, Role role, std::optional<KeyFile> file);

  Keyring& keys() { return keys_; }
  // For the settings of a master or chunkserver.
  KeepKey keep() {
    return [this](ClusterId cluster, std::vector<KnownMaster> masters, bool beside) {
      return keep(cluster, std::move(masters), beside);
    };
  }

 private:
  Result<> keep(ClusterId cluster, std::vector<KnownMaster> masters, bool beside);

  const std::string path_;
  KeyFile file_;
  std::string kept_;  // the file's text
  Keyring keys_;
};

}  // namespace gfs::bus
