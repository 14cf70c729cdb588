// ServerSlots: small numbers for the servers that chunks name, so that a million chunks need not store full ids.
//
// Slot 0 is the nil id. The others are given in the order in which servers are first named, and never reused: a cluster
// has few servers in its whole life, and a frozen table then needs no count of users per slot. The same ops give the
// same slots.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "base/id.h"
#include "master/state/containers/cow.h"

namespace gfs::master {

class ServerSlots {
 public:
  using Ids = std::vector<ServerId>;  // by slot

  // Gives the server a slot if it has none.
  std::uint32_t slot(ServerId server) {
    auto [at, fresh] = slots_.try_emplace(server, static_cast<std::uint32_t>(ids_->size()));
    if (fresh) ids_.change().push_back(server);
    return at->second;
  }
  bool has(ServerId server) const { return slots_.contains(server); }
  const Ids& ids() const { return *ids_; }
  std::shared_ptr<const Ids> freeze() const { return ids_.freeze(); }

 private:
  Cow<Ids> ids_{Ids{ServerId{}}};
  std::map<ServerId, std::uint32_t> slots_{{ServerId{}, 0}};
};

}  // namespace gfs::master
