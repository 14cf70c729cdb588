// PeerLatencies: how long each member of this server's chunks, itself included, takes to apply a mutation that it
// orders as primary. Heartbeats report the medians. The master compares them: a server that most primaries find slow is
// slow, even if its heartbeats are on time.
//
// Keeps the last samples of each member, for at most kWindow. Owned by HeartbeatLoop. Pure: `now` is an argument.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include "base/id.h"
#include "base/time.h"
#include "bus/messages/cluster/chunkserver_master.h"

namespace gfs::chunkserver {

class PeerLatencies {
 public:
  static constexpr std::size_t kSamples = 16, kSamplesLeast = 6;  // per member; with fewer samples there is no median
  static constexpr std::size_t kPeersMax = 256;
  static constexpr Duration kWindow = 20s;

  // `took`: from the order to the answer, or to the deadline.
  void note(ServerId server, Duration took, Instant now) {
    if (!peers_.contains(server) && peers_.size() >= kPeersMax) return;
    std::deque<Sample>& samples = peers_[server];
    if (samples.size() == kSamples) samples.pop_front();
    samples.push_back({now, took});
  }

  // The median of each member. Drops old samples.
  std::vector<bus::Heartbeat::Pace> medians(Instant now) {
    std::vector<bus::Heartbeat::Pace> paces;
    for (auto peer = peers_.begin(); peer != peers_.end();) {
      std::deque<Sample>& samples = peer->second;
      while (!samples.empty() && samples.front().first + kWindow < now) samples.pop_front();
      if (samples.empty()) {
        peer = peers_.erase(peer);
        continue;
      }
      if (samples.size() >= kSamplesLeast) paces.push_back({peer->first, to_us(median(samples))});
      ++peer;
    }
    return paces;
  }

 private:
  using Sample = std::pair<Instant, Duration>;

  static Duration median(const std::deque<Sample>& samples) {
    std::vector<Duration> all;
    for (const Sample& one : samples) all.push_back(one.second);
    const auto middle = all.begin() + static_cast<std::ptrdiff_t>(all.size() / 2);
    std::nth_element(all.begin(), middle, all.end());
    return *middle;
  }

  std::map<ServerId, std::deque<Sample>> peers_;
};

}  // namespace gfs::chunkserver
