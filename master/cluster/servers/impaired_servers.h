// ImpairedServers: the servers that writers are better off without, because they are slow or have a blocked port.
//
// A server must be slow by itself and also much slower than the others, so equal hardware and equal load impair none. At
// most a quarter of the servers, or one, is slow at a time. A verdict lasts for a while after its last evidence, and
// twice as long after each relapse. A blocked port counts for as long as probes find it (probes/port_loop.h).
//
// This is soft state. A new leader writes to all members until it has the evidence again, which costs only time.
//
// Owned by ServerTable. Pure: time is an argument.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/id.h"
#include "base/time.h"

namespace gfs::master {

class ImpairedServers {
 public:
  static constexpr std::size_t kMembersLeast = 2;  // slowness never leaves a chunk with fewer
  static constexpr int kDiskTimes = 3, kLinkTimes = 5;
  static constexpr std::uint64_t kSlowLink = 2'000'000;  // bytes per second; a port at 10 Mbit/s is below it
  static constexpr Duration kDiskHold = 15s, kLinkHold = 2min, kHoldMost = 15min;

  // From a heartbeat. A latency of 0 is unknown.
  void note_disk(ServerId server, Duration latency, bool impaired, Instant now);

  struct Link {
    ServerId server;
    std::uint64_t rate = 0;
  };
  using Links = std::array<Link, 3>;
  // The one of three measured links that is far too slow, if any.
  static std::optional<Link> slow_link(Links links);
  void note_slow_link(Link link, Instant now, Duration hold = kLinkHold);
  // The server answers the master, but a chunk has dropped it after two of its versions could not get data to it.
  void note_dropped(ServerId server, Instant now);

  struct Blockage {
    std::string what, advice;  // for people: "cannot be reached on ...", and a sentence
    bool avoided = false;      // false: it is only reported, because writers cannot do without the server
  };
  // Replaces all earlier ones.
  void set_blocked(std::map<ServerId, Blockage> blocked);
  const std::map<ServerId, Blockage>& blocked() const { return blocked_; }
  void forget(ServerId server);

  bool contains(ServerId server, Instant now) const { return is_slow(server, now) || is_avoided_for_port(server); }
  bool is_slow(ServerId server, Instant now) const;
  bool any(Instant now) const { return count(now) > 0; }
  // The cause, for people; empty if the server is not impaired.
  std::string why(ServerId server, Instant now) const;

 private:
  struct Disk {
    Duration latency{};
    Instant at{};
  };
  struct Verdict {
    Instant until{};
    int relapses = 0;
    std::string why;
  };

  bool is_avoided_for_port(ServerId server) const;
  std::size_t count(Instant now) const;
  void impair(ServerId server, Duration hold, std::string why, Instant now);

  std::map<ServerId, Disk> disks_;
  std::map<ServerId, Instant> dropped_;  // the beginning of the latest incident
  std::map<ServerId, Verdict> verdicts_;
  std::map<ServerId, Blockage> blocked_;
};

}  // namespace gfs::master
