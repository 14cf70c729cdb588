// KeyWatch: updates a keyring from the masters' key list, in a process that has no up-to-date log of its own.
//
// Servers follow all changes, and register their own keys when keys are enabled on a running cluster. Clients fetch the
// list when they need the key of an unknown address. The owner reports which master replied last, and that master is
// queried first. The key of an unknown master is obtained through an introduction (introductions.h).
//
// Owned by a composition root; lives on the endpoint's loop. The keyring outlives it.
#pragma once

#include "base/runtime/task_group.h"
#include "bus/endpoint.h"
#include "bus/messages/keys.h"
#include "bus/security/introductions.h"
#include "bus/security/key_file.h"
#include "bus/security/keyring.h"

namespace gfs::bus {

class KeyWatch {
 public:
  // A master has the list in its log. It calls refresh() only while it lags, and never delays a connection for that.
  KeyWatch(Endpoint& endpoint, Keyring& keys, bool of_master = false);
  ~KeyWatch() { keys_.set_source({}); }
  KeyWatch(const KeyWatch&) = delete;
  KeyWatch& operator=(const KeyWatch&) = delete;

  struct Following {
    std::vector<Address> masters = {};       // the masters to query until the cluster has keys
    KeepKey keep = {};                       // called when keys are enabled or the masters change
    std::function<std::string()> node = {};  // this node's id; empty: it is not known yet
  };
  // Follows all changes of the key list until this object is destroyed.
  void follow(Following following);
  // Makes later requests go to this master first, because it is known to be reachable.
  void prefer(const Address& master);
  // Starts to fetch the list once. Returns false, and does nothing, if a fetch has only just finished.
  bool refresh();
  Introductions& introductions() { return introductions_; }

 private:
  Task<> run();
  Task<> fetch(Address master, std::uint32_t wait_ms, Duration delay = {});
  // Queries the preferred master, and after a short delay all others, until one of them replies.
  Task<> fetch_from_any();
  Task<> keep();
  std::vector<Address> masters() const;
  // Returns the preferred master or, after failures, each of the others in turn.
  Address master() const;
  void on_unexpected_key(const Address& address);

  Endpoint& endpoint_;
  Keyring& keys_;
  const bool is_master_;
  Introductions introductions_;
  Address preferred_;
  std::size_t failures_ = 0;  // failed requests in run() since the preferred master changed
  std::uint64_t revision_ = 0;
  Instant last_refresh_{};
  std::vector<KnownMaster> masters_;
  bool saved_ = true;
  Following settings_;
  TaskGroup following_, refreshing_;
};

}  // namespace gfs::bus
