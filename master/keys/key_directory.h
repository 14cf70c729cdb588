// KeyDirectory: brings what the state says of keys to the sockets of this master, and to the servers.
//
// Every master has one, whether it leads or not: each lets in the same keys, and answers who asks for them.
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
    std::function<bus::Address(MasterId)> address_of;  // of a master; MasterId 0: of this one
    std::function<MasterId()> self, leader;            // no leader: 0
    std::function<bool()> current = {};                // it leads, or is up to date with the leader
    std::function<const MasterState*()> view = {};     // Survivor::view()
  };
  // `keys`: of this process; null: it never has any.
  KeyDirectory(Executor& executor, const MasterState& state, bus::Keyring* keys, Group group, bus::KeepKey keep)
      : executor_(executor), state_(state), keys_(keys), group_(std::move(group)), keep_(std::move(keep)) {}

  void serve(bus::Endpoint& endpoint);
  Task<> run();
  // At once, for a change that its sender must find in effect.
  void refresh();
  // This master's key, before the cluster begins to use them.
  Result<> keep_first() const;
  // For --new-admin: this key is to be logged as an admin's, by whichever master leads. Nil: it has been.
  void add_admin(const bus::PublicKey& key) { new_admin_ = key; }
  const bus::PublicKey& new_admin() const { return new_admin_; }

  Task<bus::WatchKeys::Reply> watch(bus::WatchKeys ask, bus::Caller caller);
  // Those that are let in now, with the addresses of servers and masters.
  const std::vector<bus::KeyInfo>& all() const { return all_; }
  std::vector<bus::MasterKey> masters() const;
  std::uint64_t version() const { return version_; }              // of that list
  bus::Address address() const { return group_.address_of({}); }  // of this master
  // The name of the key with which a client came last; empty: it is not known any more.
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
  bool open_ = false, kept_ = false;
  std::map<ClientId, std::string> clients_;
  std::uint64_t revision_ = 0;  // of the contents: the same on every master
  std::uint64_t version_ = 0;
  std::uint64_t generation_ = 0;  // of the keyring, when it last got the list
  bus::PublicKey new_admin_;
};

}  // namespace gfs::master
