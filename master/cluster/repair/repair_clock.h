// RepairClock: when other servers begin to replace the replicas of a server that is away. Pure.
//
//   lost               repair_after after its loss: most servers come back by themselves
//   silent             the same, as if the server was lost: writers may have gone on without it already
//   stopped cleanly    repair_after_leaving: a restart, an update
//   marked maint       until the mark ends
//   another version    while it is refused, and for repair_after_leaving after that: its upgrade
//   drains             not at all: it is to go
//   replaced           not at all: another server is up at its address
//   very many at once  mass_pause after the last loss: a switch, a rack's power; copies would not help, and cost much
//
// Membership follows another clock (loss_detector.h): a lost server leaves the chunks that are written at once, so
// that writers go on. A chunk with a single sound member that the master hears does not wait for this clock.
//
// Owned by RepairPlanner. look() is called once a tick, so that asking is cheap.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "master/cluster/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

class RepairClock {
 public:
  struct Rules {
    Duration repair_after = 30s;
    Duration repair_after_leaving = 10min;
    Duration mass_pause = 5min;
    std::size_t mass_least = 3;     // servers ...
    std::size_t mass_percent = 20;  // ... and more than this share of all
  };
  struct Wait {
    Instant until{};
    std::string why;
  };

  explicit RepairClock(Rules rules) : rules_(rules) {}

  void look(const MasterState& state, const ServerTable& servers, Instant now, WallMs wall);
  // Whether another copy of the chunk has to wait, as of the last look().
  std::optional<Wait> wait(const ServerTable& servers, ChunkHandle handle, std::size_t heard) const;
  // Whether copies wait for this server to return.
  bool awaits(ServerId server) const { return std::ranges::find(awaited_, server, &Awaited::server) != awaited_.end(); }
  // Very many servers are lost.
  const std::optional<Wait>& mass() const { return mass_; }

 private:
  struct Awaited {
    ServerId server;
    Instant until{};
    const char* why;
    bool gone = false;  // lost or refused, not only silent
  };

  const Rules rules_;
  std::vector<Awaited> awaited_;
  std::optional<Wait> mass_;
};

}  // namespace gfs::master
