// Rates: request and byte rates, computed from two AskCounts replies per node and summed over the nodes. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/monitoring/latencies.h"
#include "bus/messages/monitoring.h"

namespace gfs::bus {

struct Rates {
  struct Requests {
    double all = 0, failed = 0;  // per second
    Latencies times;
    bool of_clients = false;
  };
  struct Key {
    double requests = 0, received = 0, sent = 0;  // per second; the bytes that the nodes received and sent
  };
  using Keys = std::vector<std::pair<std::string, Key>>;

  // Adds two replies from the same node. If the node restarted between them, only the time since the restart counts.
  void add(const AskCounts::Reply& before, const AskCounts::Reply& now);
  // Returns the sum over all kinds of client requests.
  Requests of_clients() const;
  // Sorts the keys by their share of all requests or of all bytes, whichever is larger.
  Keys busiest_keys() const;

  std::map<std::string, Requests> by_kind;
  std::map<std::string, Key> by_key;  // omits idle keys
  double read = 0, written = 0;       // bytes a second
};

}  // namespace gfs::bus
