// KeyService: registers, renews and revokes keys.
//
// A joining node generates its own key pair and registers only the public key, authenticated by a single-use
// invitation. Expiry uses the master's clock, so a wrong clock on another machine cannot lock it out.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "bus/endpoint.h"
#include "bus/messages/keys.h"
#include "bus/security/key_file.h"
#include "master/cluster/keys/key_changes.h"
#include "master/cluster/keys/key_directory.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class KeyService {
 public:
  struct Settings {
    bus::Keyring* keys = nullptr;  // the keyring of this process; null: keys are not supported
    std::string self;              // this master's id
    bus::PublicKey admin;          // registered as an admin key if the cluster has none
    bus::MakeAdmin make_admin;
    std::function<bool(ServerId)> is_up;
    std::function<bool(MasterId)> answers;
  };

  KeyService(Executor& executor, const MasterState& state, Journal& journal, KeyDirectory& directory, Settings settings)
      : executor_(executor), state_(state), journal_(journal), directory_(directory), settings_(std::move(settings)) {}

  void serve(bus::Endpoint& endpoint);
  // Logs the initial keys of a cluster that is created with keys, and periodically removes expired keys.
  Task<> run();

  Task<bus::InviteKey::Reply> invite(bus::InviteKey ask, bus::Caller caller);
  Task<bus::JoinCluster::Reply> join(bus::JoinCluster ask, bus::Caller caller);
  Task<bus::ListKeys::Reply> list(bus::ListKeys ask, bus::Caller caller);
  Task<bus::RevokeKeys::Reply> revoke(bus::RevokeKeys ask, bus::Caller caller);
  Task<bus::Done> renew(bus::RenewKey ask, bus::Caller caller);
  Task<bus::BeginKeys::Reply> init(bus::BeginKeys ask, bus::Caller caller);
  Task<bus::RequireKeys::Reply> require(bus::RequireKeys ask, bus::Caller caller);
  Task<bus::Done> adopt(bus::AdoptKey ask, bus::Caller caller);

  // Binds the sender's key to the server or master at `address`, so that only this key and its successors may act as
  // that node. `before` is a master that the node replaces. Fails with refused if the key is bound to another node, the
  // node has another key, or the address belongs to a master. Does nothing in a cluster without keys.
  Task<> bind(bus::Caller caller, std::string node, bus::Address address, std::string before);

 private:
  WallMs now() const { return journal_.now(); }
  Result<const bus::KeyInfo*> sender(const KeyTable& keys, const bus::Caller& caller) const;
  std::vector<bus::PublicKey> expired_keys(const KeyTable& keys) const;
  Result<> check_address(const KeyTable& keys, const std::string& node, const bus::Address& address) const;
  bus::KeyInfo own_key() const;
  // Whether the server or master that has this key is running.
  bool is_running(const bus::KeyInfo& key) const;
  Task<> adopt_admin(bus::PublicKey key, bus::Caller caller);
  // The masters and servers that have no key.
  struct Keyless {
    std::vector<std::string> here;  // the names of the nodes that would be locked out
    std::vector<ServerId> away;
  };
  Keyless without_key(const KeyTable& keys) const;

  Executor& executor_;
  const MasterState& state_;
  Journal& journal_;
  KeyDirectory& directory_;
  const Settings settings_;
  ClusterId cluster_;
  bool beginning_ = false;  // init() is running
  std::optional<std::pair<RequestId, bus::BeginKeys::Reply>> begun_;
  KeyChanges changes_{state_, journal_, directory_};
};

}  // namespace gfs::master
