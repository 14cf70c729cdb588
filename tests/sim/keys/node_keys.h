// The keys of a simulated daemon. This is the part of gfs-master's and gfs-chunkserver's main() that creates, loads and
// saves key files. Key files are kept in memory and replaced atomically, and key pairs are derived from the seed.
//
// One thread.
#pragma once

#include <optional>

#include "base/random.h"
#include "bus/security/key_file.h"
#include "bus/security/keyring.h"
#include "master/master.h"
#include "tests/sim/environment/sim_bus.h"

namespace gfs::sim {

// The key files in a data directory.
struct KeyFiles {
  std::optional<bus::KeyFile> own;
  std::optional<bus::KeyFile> admin;
  std::optional<bus::KeyPair> next;  // lets a join be retried with the same token after a crash
};

bus::KeyPair key_pair(Random& random);

// Prepares `settings` to format a cluster with keys, and returns the master's key. Formatting fills `files`.
bus::KeyFile create_first_keys(KeyFiles& files, Random& random, master::Settings& settings);
// Writes a new admin key, as --new-admin does. The directory must have its own key.
void create_admin_key(KeyFiles& files, Random& random);

// The keyring of one process. It outlives the buses of the process, and `files` outlives it.
class NodeKeys {
 public:
  NodeKeys(bus::KeyFile file, KeyFiles& files);

  void secure(bus::SimBus& bus);
  void configure(master::Settings& settings);
  bus::Keyring& keyring() { return keyring_; }
  // Saves the current masters in the key file.
  bus::KeepKey keep();

 private:
  bus::KeyFile file_;
  KeyFiles& files_;
  bus::Keyring keyring_;
};

}  // namespace gfs::sim
