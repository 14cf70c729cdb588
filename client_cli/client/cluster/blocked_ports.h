// BlockedPorts: the servers whose data port this client could not connect to.
//
// A firewall may block only this client, so the master does not know. Pushes then enter the chain at another member. If
// that is not possible either, requests carry their bytes. A port is tried again after a time that doubles with each
// failure, because each attempt delays a write by seconds.
//
// Owned by Context; one thread. The bus outlives it.
#pragma once

#include <map>
#include <vector>

#include "base/time.h"
#include "bus/bus.h"

namespace gfs::client {

class BlockedPorts {
 public:
  explicit BlockedPorts(const bus::Bus& bus) : bus_(bus) {}

  // Bytes that were pushed to this member have not reached the primary. That counts only if no connection came about.
  void note_lost_push(const bus::Member& first_hop, Instant now);
  // Rotates the chain by `steps`, and further until its first member is not blocked, if there is one.
  void rotate(std::vector<bus::Member>& chain, unsigned steps, Instant now) const;
  bool contains_all(const std::vector<bus::Member>& members, Instant now) const;
  void clear() { blocked_.clear(); }

 private:
  struct Hold {
    Instant until{};
    Duration length{};
  };

  bool contains(const bus::Member& member, Instant now) const;

  const bus::Bus& bus_;
  std::map<ServerId, Hold> blocked_;
};

}  // namespace gfs::client
