// Departure: tracks whether data that was just sent or pushed to an address is still queued on this node.
//
//   endpoint.push(address, fragment);
//   Departure departure(endpoint.bus(), address);
//   ...                                                  // the peer reports that the data is missing
//   if (co_await departure.over(executor, 5s)) ...       // it was still queued, and has now arrived
#pragma once

#include "base/runtime/executor.h"
#include "bus/bus.h"

namespace gfs::bus {

class Departure {
 public:
  Departure(const Bus& bus, Address to) : bus_(&bus), to_(std::move(to)), at_start_(bus.traffic(to_)) {}

  // Waits until the peer has received the data. Returns false if the data had already left, the connection was closed,
  // or there was no progress for `patience`. The bus must outlive the task.
  Task<bool> over(Executor& executor, Duration patience) const { return wait(*this, &executor, patience); }

 private:
  static Task<bool> wait(Departure self, Executor* executor, Duration patience);
  bool still_queued(const Bus::Traffic& now) const {
    return now.link != 0 && now.link == at_start_.link && now.waiting > now.given - at_start_.given;
  }

  const Bus* bus_;
  Address to_;
  Bus::Traffic at_start_;
};

}  // namespace gfs::bus
