// KeyTable: the keys that are let into the cluster, by their public halves. Empty: the cluster has no keys. While it
// changes over to keys, it is open: others are let in, too.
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
#include "master/keys/state/key_ops.h"

namespace gfs::master {

class KeyTable {
 public:
  static constexpr std::size_t kMost = 2048;  // one answer has room for all of them
  static constexpr std::size_t kNameMax = 64, kNodeMax = 64, kAddressMax = 256, kPathMax = 256;

  // invalid_argument, naming the key that makes no sense.
  static Result<> check(const ChangeKeysOp& op);
  // conflict, too_large: nothing has changed.
  Result<> change(const ChangeKeysOp& op, std::uint64_t index);

  // The keys of a master that is no member any more.
  void forget(std::string_view node, std::uint64_t index);

  const std::map<bus::PublicKey, bus::KeyInfo>& all() const { return keys_; }
  // Null: it is not there, or its time is over.
  const bus::KeyInfo* find(const bus::PublicKey& key, WallMs now) const;
  bool empty() const { return keys_.empty(); }
  bool open() const { return open_; }
  // The index of the last op that changed something.
  std::uint64_t revision() const { return revision_; }

  std::string freeze() const;
  // Adds what freeze() returned; malformed.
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
