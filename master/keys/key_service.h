// KeyService: who gets a key, and who loses it.
//
// Nobody hands out a secret: whoever joins makes its own pair and hands in the public half, with the key of an invitation
// that is good for one such answer. Times are the master's: a wrong clock elsewhere keeps nobody out.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "bus/endpoint.h"
#include "bus/messages/keys.h"
#include "bus/security/key_file.h"
#include "master/journal/journal.h"
#include "master/keys/key_directory.h"

namespace gfs::master {

class KeyService {
 public:
  struct Settings {
    bus::Keyring* keys = nullptr;  // of this process; null: the cluster never has any
    std::string self;              // this master's id
    bus::PublicKey admin;          // becomes one if there is no other
    bus::MakeAdmin make_admin;
    std::function<bool(ServerId)> is_up;
    std::function<bool(MasterId)> answers;
  };

  KeyService(Executor& executor, const MasterState& state, Journal& journal, KeyDirectory& directory, Settings settings)
      : executor_(executor), state_(state), journal_(journal), directory_(directory), settings_(std::move(settings)) {}

  void serve(bus::Endpoint& endpoint);
  // Logs the first keys of a cluster that begins with them, if they are missing, and from time to time what has ended.
  Task<> run();

  Task<bus::InviteKey::Reply> invite(bus::InviteKey ask, bus::Caller caller);
  Task<bus::JoinCluster::Reply> join(bus::JoinCluster ask, bus::Caller caller);
  Task<bus::ListKeys::Reply> list(bus::ListKeys ask, bus::Caller caller);
  Task<bus::RevokeKeys::Reply> revoke(bus::RevokeKeys ask, bus::Caller caller);
  Task<bus::Done> renew(bus::RenewKey ask, bus::Caller caller);
  Task<bus::BeginKeys::Reply> init(bus::BeginKeys ask, bus::Caller caller);
  Task<bus::RequireKeys::Reply> require(bus::RequireKeys ask, bus::Caller caller);
  Task<bus::Done> adopt(bus::AdoptKey ask, bus::Caller caller);

  // From now on only the sender's key, and later ones of its name, may speak for this server or master, which is reached
  // at `address`. `before`: a master whose place it takes. refused: the key belongs to another one, or another key to this
  // one, or the address to a master. Without keys nothing happens.
  Task<> bind(bus::Caller caller, std::string node, bus::Address address, std::string before);

 private:
  // Calls `make` until its op has met no other change. An op that changes nothing is not logged.
  Task<> change(std::function<Result<ChangeKeysOp>()> make);
  WallMs now() const { return journal_.now(); }
  Result<const bus::KeyInfo*> sender(const bus::Caller& caller) const;
  // Those whose time is over.
  std::vector<bus::PublicKey> ended() const;
  Result<> check_address(const std::string& node, const bus::Address& address) const;
  bus::KeyInfo own_key() const;
  // Whether the server or master that has this key is running.
  bool is_running(const bus::KeyInfo& key) const;
  Task<> adopt_admin(bus::PublicKey key, bus::Caller caller);
  // Masters and servers that have none.
  struct Without {
    std::vector<std::string> here;  // for people: those that would be shut out
    std::vector<ServerId> away;
  };
  Without without_key() const;

  Executor& executor_;
  const MasterState& state_;
  Journal& journal_;
  KeyDirectory& directory_;
  const Settings settings_;
  ClusterId cluster_;
  bool beginning_ = false;  // by init()
  std::optional<std::pair<RequestId, bus::BeginKeys::Reply>> begun_;
};

}  // namespace gfs::master
