// Context: what the parts of one Filesystem share. Owned by Filesystem, which outlives its files. One thread.
#pragma once

#include <algorithm>
#include <map>
#include <tuple>

#include "base/random.h"
#include "base/runtime/executor.h"
#include "base/runtime/single_flight.h"
#include "bus/endpoint.h"
#include "bus/security/key_watch.h"
#include "client_cli/client/cluster/hedge_clock.h"
#include "client_cli/client/cluster/job_attempts.h"
#include "client_cli/client/cluster/layout_cache.h"
#include "client_cli/client/cluster/local_servers.h"
#include "client_cli/client/cluster/master_client.h"
#include "client_cli/client/cluster/replica_choice.h"
#include "client_cli/client/cluster/write_floors.h"
#include "client_cli/client/settings.h"

namespace gfs::client {

// A chunk by its position in a file. The path is for error texts.
struct ChunkAt {
  InodeId inode;
  std::uint32_t index = 0;
  std::string path;

  std::string text() const { return fmt::format("chunk {} of {}", index, path); }
};

inline std::string server_text(const bus::Member& member) {
  return fmt::format("{} ({})", member.control, member.server.text().substr(0, 8));
}

struct Context {
  Context(Executor& executor_given, Random& random_given, bus::Bus& bus, Settings given);

  // The options of one try within an operation.
  bus::CallOptions one_try(Instant deadline, RequestId request = {}) const {
    return {std::min(settings.call_deadline, deadline - executor.now()), request};
  }
  // The same for a call with much data: over a slow connection it lasts while the data moves.
  bus::CallOptions data_try(Instant deadline, RequestId request = {}) const {
    bus::CallOptions options = one_try(deadline, request);
    options.longest = kDataTime;
    return options;
  }
  // `deadline`, or later: there has been progress.
  Instant after_progress(Instant deadline) const { return std::max(deadline, executor.now() + settings.deadline); }
  Instant deadline() const { return executor.now() + settings.deadline; }
  // Whether a caller should ask again after a shared flight ended with `code`: the caller only joined it and still has
  // time. The caller that began the flight may have had less time, or the master was away just then.
  bool may_fly_again(bool own, Code code, Instant deadline) const {
    return !own && master_may_recover(code) && executor.now() < deadline;
  }
  // The members that the bytes of a file are read from or pushed to, the best first.
  std::vector<bus::Member> members_for(InodeId file, const bus::ChunkLayout& layout);
  // How long a call to this server takes if nothing is slow but the network, with a margin. The first call includes the
  // handshake.
  Duration network_time(const bus::Member& member);

  bus::LockHolder lock_holder(InodeId file) const {
    const auto found = lock_holders.find(file);
    return found == lock_holders.end() ? bus::LockHolder() : found->second;
  }

  static constexpr std::size_t kLayoutsMax = 16384;  // about 1 KiB each with keys
  static constexpr Duration kDataTime = 10min;       // for 1 MiB

  const Settings settings;
  Executor& executor;
  Random& random;
  bus::Endpoint endpoint;
  std::optional<bus::KeyWatch> key_watch;  // in a cluster with keys
  MasterClient master;
  Meter& meter = master.meter();
  LayoutCache layouts;
  ReplicaChoice replicas;
  LocalServers local_servers{endpoint};
  HedgeClock hedges;
  WriteFloors floors;
  JobAttempts jobs;
  std::map<InodeId, bus::LockHolder> lock_holders;   // the files that a mount writes to under a lock
  std::uint64_t spare_window = 2 * settings.window;  // what the windows of all files may still grow by (Pace)
  SingleFlight<std::tuple<InodeId, std::uint32_t, ChunkVersion>, bus::ChunkLayout> locating_to_write;
  // The question number is part of the key: a read after an open() never joins a question asked before it.
  SingleFlight<std::tuple<InodeId, std::uint32_t, LayoutCache::Question>, bus::ChunkLayout> locating_to_read;
  SingleFlight<std::pair<InodeId, ChunkVersion>, bus::LocateForAppend::Reply> locating_to_append;
};

}  // namespace gfs::client
