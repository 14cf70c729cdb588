// NodeKey: the key of a daemon, and its file in the data directory.
//
// Keys can be enabled on a running cluster. A daemon without a key file therefore generates a pair in advance, and
// saves it when it is first used.
//
// Owned by the composition root; outlives the buses.
#pragma once

#include <optional>
#include <string>

#include "base/runtime/executor.h"
#include "base/runtime/task_group.h"
#include "bus/security/key_copy.h"
#include "bus/security/key_file.h"
#include "bus/security/keyring.h"

namespace gfs::bus {

inline std::string node_key_path(const std::string& directory) { return directory + "/key"; }

// Returns the key in the directory. If it is missing or no longer works, obtains a new key with the token and saves it.
// The copy (key_copy.h) replaces a damaged key, and a deleted one unless the token is new.
// Returns nullopt if there is neither a key nor a token. The errors are those of KeyFile::load() and join_cluster().
Result<std::optional<KeyFile>> node_key(const std::string& directory, const std::string& token, Role role);

class NodeKey {
 public:
  // `file` is the existing key file, if any.
  NodeKey(const std::string& directory, Role role, std::optional<KeyFile> file);

  Keyring& keys() { return keys_; }
  // Repairs the file and its copy, now and from time to time. Call it once the directory is locked.
  void watch_files(Executor& executor);
  // Returns the callback with which a master or chunkserver saves the key file.
  KeepKey keep() {
    return [this](ClusterId cluster, std::vector<KnownMaster> masters, bool beside) {
      return keep(cluster, std::move(masters), beside);
    };
  }

 private:
  Task<> repair_files(Executor* executor);
  Result<> keep(ClusterId cluster, std::vector<KnownMaster> masters, bool beside);

  const std::string path_;
  KeyFile file_;
  std::string saved_text_;  // the current contents of the file
  Keyring keys_;
  TaskGroup tasks_;
};

}  // namespace gfs::bus
