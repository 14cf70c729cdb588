// Context: what the parts of one Filesystem share. Owned by Filesystem, which outlives its files. One thread.
#pragma once

#include <algorithm>
#include <map>
#include <tuple>

#include "base/map_lookup.h"
#include "base/random.h"
#include "base/runtime/executor.h"
#include "base/runtime/scoped_timer.h"
#include "base/runtime/single_flight.h"
#include "bus/endpoint.h"
#include "bus/flow/push_tracker.h"
#include "bus/security/key_watch.h"
#include "client_cli/client/cluster/blocked_ports.h"
#include "client_cli/client/cluster/hedge_clock.h"
#include "client_cli/client/cluster/job_attempts.h"
#include "client_cli/client/cluster/layout_cache.h"
#include "client_cli/client/cluster/local_servers.h"
#include "client_cli/client/cluster/master_client.h"
#include "client_cli/client/cluster/replica_choice.h"
#include "client_cli/client/cluster/shared_windows.h"
#include "client_cli/client/cluster/write_floors.h"
#include "client_cli/client/settings.h"

namespace gfs::client {

// A chunk by its position in a file. The path is for error texts.
struct ChunkAt {
  InodeId inode;
  std::uint32_t index = 0;
  std::string path;
  std::optional<std::uint64_t> gaps = {};  // a write fails with conflict unless the chunk's layout has these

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
  // Extends `deadline` by the time since `begun` in which calls of this kind were progressing. Each attempt still uses up
  // some of the time, so a server that reports progress and then fails cannot keep an operation alive.
  Instant extended(Instant deadline, Instant begun, std::string_view kind) const {
    const Instant from = begun + std::min(settings.call_deadline, settings.deadline / 4);
    return deadline + (std::max(endpoint.last_progress(kind), from) - from);
  }
  // Waits for a shared request to the master until the deadline, and beyond it for as long as it makes progress.
  template <class T>
  Task<T> await_master(Task<T> landing, std::string_view kind, std::string what, Instant deadline) {
    Promise<T> promise;
    Future<T> result = promise.future();
    TaskGroup group;
    group.spawn(std::move(landing), [&promise](Result<T> landed) { promise.set(std::move(landed)); });
    const ScopedTimer timer(executor, deadline, [&] {
      group.spawn(until_stalled(kind),
                  [&](Result<>) { promise.set(fail(Code::deadline, "{}: no answer in time", what)); });
    });
    co_return co_await std::move(result);
  }
  Task<> until_stalled(std::string_view kind);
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

  bus::LockHolder lock_holder(InodeId file) const { return find_or(lock_holders, file); }

  static constexpr std::size_t kLayoutsMax = 16384;  // about 1 KiB each with keys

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
  std::map<InodeId, bus::LockHolder> lock_holders;  // the files that a mount writes to under a lock
  SharedWindows windows{.spare = 2 * settings.window};
  struct {
    Duration took{};
    Instant valid_until{};
  } late_push;  // the last request whose pushed bytes were late (PushSeries)
  bus::PushTracker pushes{executor, endpoint.bus()};
  BlockedPorts blocked_ports{endpoint.bus()};
  SingleFlight<std::tuple<InodeId, std::uint32_t, ChunkVersion>, bus::ChunkLayout> locating_to_write;
  // The question number is part of the key: a read after an open() never joins a question asked before it.
  SingleFlight<std::tuple<InodeId, std::uint32_t, LayoutCache::Question>, bus::ChunkLayout> locating_to_read;
  SingleFlight<std::tuple<InodeId, ChunkVersion, bus::AppendKind, bus::LocateForAppend::FirstBytes>,
               bus::LocateForAppend::Reply>
      locating_to_append;
};

}  // namespace gfs::client
