// KeyDirectory: distributes the logged keys to this master's keyring and to the other nodes.
//
// It runs on leaders and followers, so that all masters accept the same keys and serve WatchKeys.
//
// Owned by Replica; lives on its loop.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "bus/endpoint.h"
#include "bus/messages/keys.h"
#include "bus/security/key_file.h"
#include "bus/security/keyring.h"
#include "master/state/state.h"

namespace gfs::master {

class KeyDirectory {
 public:
  struct Group {
    std::function<bus::Address(MasterId)> address_of;  // MasterId 0 means this master
    std::function<MasterId()> self, leader;            // no leader: 0
    std::function<bool()> current = {};                // it leads, or is up to date with the leader
    std::function<const MasterState*()> view = {};     // Survivor::view()
  };
  // `keys` is the keyring of this process, or null if it has none.
  KeyDirectory(Executor& executor, const MasterState& state, bus::Keyring* keys, Group group, bus::KeepKey keep)
      : executor_(executor), state_(state), keys_(keys), group_(std::move(group)), keep_(std::move(keep)) {}

  void serve(bus::Endpoint& endpoint);
  Task<> run();
  // Updates the keyring immediately, so that a change is in effect before it is acknowledged.
  void refresh();
  // Saves this master's key file before keys are enabled.
  Result<> keep_first() const;
  // For --new-admin: this key is to be logged as an admin's, by whichever master leads. Nil: it has been.
  void add_admin(const bus::PublicKey& key) { new_admin_ = key; }
  const bus::PublicKey& new_admin() const { return new_admin_; }

  Task<bus::WatchKeys::Reply> watch(bus::WatchKeys ask, bus::Caller caller);
  // The currently authorized keys, with the addresses of servers and masters.
  const std::vector<bus::KeyInfo>& all() const { return all_; }
  std::vector<bus::MasterKey> masters() const;
  std::uint64_t version() const { return version_; }              // of that list
  bus::Address address() const { return group_.address_of({}); }  // of this master
  // Returns the name of the key that a client last used, or an empty string if it is no longer known.
  std::string name_of(ClientId client) const;

 private:
  const MasterState* view() const { return group_.view ? group_.view() : nullptr; }
  std::vector<bus::Address> addresses_of(const bus::KeyInfo& key) const;
  // Sends this master's own key, or a new admin's, to the leader.
  Task<> adopt(bus::AdoptKey ask);

  Executor& executor_;
  const MasterState& state_;
  bus::Keyring* const keys_;
  const Group group_;
  const bus::KeepKey keep_;
  bus::Endpoint* endpoint_ = nullptr;
  std::vector<bus::KeyInfo> all_;
  bool keys_optional_ = false, saved_ = false;
  std::map<ClientId, std::string> clients_;
  std::uint64_t revision_ = 0;  // derived from the contents, so it is the same on every master
  std::uint64_t version_ = 0;
  std::uint64_t generation_ = 0;  // of the keyring, when it last got the list
  bus::PublicKey new_admin_;
};

}  // namespace gfs::master
