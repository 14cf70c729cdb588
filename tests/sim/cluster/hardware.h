// Hardware: the speed of the disks and of the network in a seed. Unlike a fault, it lasts for the whole run.
#pragma once

#include "base/time.h"
#include "tests/sim/environment/sim_bus.h"
#include "tests/sim/environment/sim_disk.h"
#include "tests/sim/plan.h"

namespace gfs::sim {

// The behaviour of a disk without faults.
inline SimDisk::Faults healthy_disk(const Plan& plan) {
  return {.sync_max = plan.sync, .direct_per_mib = 5ms + plan.sync / 2};
}

// The behaviour of the network without faults.
inline bus::SimNetwork::Faults healthy_network(const Plan& plan) {
  bus::SimNetwork::Faults faults;
  faults.delay_min += plan.round_trip * 2 / 5;
  faults.delay_max += plan.round_trip / 2;
  return faults;
}

// Extends a time limit for fast hardware by the time of `steps` syncs and round trips.
inline Duration allow_for(const Plan& plan, Duration limit, int steps) {
  return limit + steps * (plan.sync + plan.round_trip);
}

}  // namespace gfs::sim
