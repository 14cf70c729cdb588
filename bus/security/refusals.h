// Refusals: decides when failed handshakes mean that a key is not accepted.
//
// A node that stops also closes connections, and a new key takes a moment to reach all nodes. So a failure counts as a
// refusal only when the address has kept failing for two seconds. A handshake that ran out of time never counts. Neither
// does a failure at a chunkserver: its key list or ours may be out of date, and only a master can tell.
//
// Owned by a bus. Time is an argument.
#pragma once

#include <map>

#include "bus/bus.h"

namespace gfs::bus {

class Keyring;

class Refusals {
 public:
  // Returns the loss as the caller should see it. `keys`: null if this process has none.
  LinkLoss judge(const Address& address, LinkLoss loss, const Keyring* keys, Instant now);
  void connected(const Address& address) { failing_.erase(address); }

 private:
  struct Failing {
    Instant first, last;
  };
  std::map<Address, Failing> failing_;
};

}  // namespace gfs::bus
