// Rates: what nodes have served between two answers to AskCounts, added up. Pure.
#pragma once

#include <map>
#include <string>

#include "base/monitoring/latencies.h"
#include "bus/messages/monitoring.h"

namespace gfs::bus {

struct Rates {
  struct Requests {
    double all = 0, failed = 0;  // a second
    Latencies times;
    bool of_clients = false;
  };

  // Both are of one node. If it has started again meanwhile, its time since then counts.
  void add(const AskCounts::Reply& before, const AskCounts::Reply& now);
  // All kinds that clients send.
  Requests of_clients() const;

  std::map<std::string, Requests> by_kind;
  double read = 0, written = 0;  // bytes a second
};

}  // namespace gfs::bus
