// KeyTable: the authorized keys, by public key. It is empty in a cluster without keys. During the migration to keys it
// is "open", which means that connections without a key are accepted as well.
//
// Pure: part of the state that the log rebuilds. Owned by MasterState.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "bus/messages/keys.h"
#include "master/state/keys/key_ops.h"

namespace gfs::master {

class KeyTable {
 public:
  static constexpr std::size_t kMost = 2048;  // so that the whole list fits into one reply
  static constexpr std::size_t kNameMax = 64, kNodeMax = 64, kAddressMax = 256, kPathMax = 256;

  // Fails with invalid_argument, and names the invalid key.
  static Result<> check(const ChangeKeysOp& op);
  // Fails with conflict or too_large, in which case nothing changes.
  Result<> change(const ChangeKeysOp& op, std::uint64_t index);

  // Removes the keys of a master that has left the group.
  void forget(std::string_view node, std::uint64_t index);

  const std::map<bus::PublicKey, bus::KeyInfo>& all() const { return keys_; }
  // Returns null if the key is unknown or has expired.
  const bus::KeyInfo* find(const bus::PublicKey& key, WallMs now) const;
  bool empty() const { return keys_.empty(); }
  bool open() const { return open_; }
  // The index of the last op that changed something.
  std::uint64_t revision() const { return revision_; }

  std::string freeze() const;
  // Loads the result of freeze(). May fail with malformed.
  Result<> load(std::string_view piece);
  std::string dump() const;

 private:
  std::map<bus::PublicKey, bus::KeyInfo> keys_;
  std::uint64_t revision_ = 0;
  bool open_ = false;
};

// Letters, digits and . _ -
bool is_key_name(std::string_view name);

}  // namespace gfs::master
