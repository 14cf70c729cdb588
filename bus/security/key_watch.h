// KeyWatch: keeps a keyring as the masters say, for every process that has no up-to-date log of its own.
//
// Servers follow all changes. When a cluster without keys gets its first ones, they hand in their own. People's programs
// ask when they meet an address whose key they do not know. The owner says which master has answered it last, and that
// master is asked first. A master whose key is unknown is introduced (introductions.h).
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
  // A master has the list in its log. It calls refresh() only while it is behind, and its dials never wait for that.
  KeyWatch(Endpoint& endpoint, Keyring& keys, bool of_master = false);
  ~KeyWatch() { keys_.set_source({}); }
  KeyWatch(const KeyWatch&) = delete;
  KeyWatch& operator=(const KeyWatch&) = delete;

  struct Following {
    std::vector<Address> masters = {};       // until there are keys
    KeepKey keep = {};                       // called when there are keys, or other masters
    std::function<std::string()> node = {};  // this node's id; empty: it is not known yet
  };
  // Follows all changes, until it is destroyed.
  void follow(Following following);
  // This master is known to answer.
  void prefer(const Address& master);
  // Fetches the list once. False: it has just done so.
  bool refresh();
  Introductions& introductions() { return introductions_; }

 private:
  Task<> run();
  Task<> ask(Address master, std::uint32_t wait_ms, Duration delay = {});
  // Asks the preferred master, and a moment later all others, until one has answered.
  Task<> ask_around();
  Task<> keep();
  std::vector<Address> masters() const;
  // The preferred master; after failures, the others in turn.
  Address master() const;
  void on_stranger(const Address& address);

  Endpoint& endpoint_;
  Keyring& keys_;
  const bool of_master_;
  Introductions introductions_;
  Address preferred_;
  std::size_t failures_ = 0;  // of run(), since a master was preferred
  std::uint64_t revision_ = 0;
  Instant asked_{};
  std::vector<KnownMaster> masters_;
  bool kept_ = true;
  Following settings_;
  TaskGroup following_, asking_;
};

}  // namespace gfs::bus
