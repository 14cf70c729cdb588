// Introductions: how a process learns the key of a master that its keyring does not have.
//
// A CURVE client must know the server's key before it connects, so a master cannot be asked at its control port. It is
// asked at control + 1, with a key pair that both ends derive from the cluster id. That connection proves nothing. Only
// the signatures in it count (endorsement.h), and the control port still demands proof of the key.
//
// A master also introduces itself to a chunkserver that rejects its key. It knows the server's key, so it connects to
// the control port, where the derived key is a guest that may send only this request.
//
// Owned by KeyWatch or by a master; lives on the endpoint's loop. The keyring outlives it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "base/runtime/task_group.h"
#include "bus/endpoint.h"
#include "bus/messages/keys.h"
#include "bus/security/keyring.h"

namespace gfs::bus {

class Introductions {
 public:
  // What the node at an address has signed, and the newest masters that its endorsements prove.
  struct Met {
    Endorsement node;
    std::optional<Endorsement> masters;
  };

  Introductions(Endpoint& endpoint, Keyring& keys);
  ~Introductions();

  // Answers for the node with this control address, as soon as the cluster has keys. `epoch`: the newest that this node has seen.
  Task<> serve(Address control, Role role, std::function<std::uint64_t()> epoch);

  // Asks the node with this control address and role, and trusts the masters that its answer proves.
  Task<Met> meet(Address control, Role role);
  // The same in the background, for a master's address. After a failure it waits longer and longer.
  void meet_soon(const Address& master);
  bool meeting(const Address& master) const;

  // What this node passes on. Only masters keep any.
  Endorsements& held() { return held_; }

  // The version of the newest key list that introductions have proven, or 0.
  std::uint64_t proven_version() const { return proven_version_; }

  Task<Introduce::Reply> introduce(Introduce ask, Caller caller);

 private:
  struct Line;
  struct Attempts {
    bool running = false;
    int failed = 0;
    Instant next{};
  };

  // The bus and endpoint with the shared key; they are created at their first use.
  Result<Line*> line();
  Task<> admit_guests();
  std::optional<Endorsement> follow(const std::vector<std::string>& texts);

  Endpoint& endpoint_;
  Keyring& keys_;
  std::function<std::uint64_t()> epoch_;
  Endorsements held_;
  std::uint64_t proven_version_ = 0;
  Endorsement own_;  // for Introduce::Reply::node
  std::map<Address, Attempts> attempts_;
  std::unique_ptr<Line> line_;
  TaskGroup tasks_;
};

}  // namespace gfs::bus
