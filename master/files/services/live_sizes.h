// LiveSizes: reports the growth of files as live events, before the log has it.
//
// While a subscriber wants them, the master keeps one long poll at each chunkserver (bus::AwaitGrowth). A file has at
// most one size among the live events, under its current names. That size is repeated after a logged event that
// could contradict it, and dropped when the log has caught up or the file is truncated.
//
// If a primary fails before it has reported an append, the other members list the chunk. The master then activates
// it, and the new primary reports the length. A size that is evicted still arrives as
// a logged event (written_service.h).
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "bus/endpoint.h"
#include "bus/messages/cluster/chunk_growth.h"
#include "master/cluster/layout/layout.h"
#include "master/files/events/live_events.h"

namespace gfs::master {

class LiveSizes {
 public:
  LiveSizes(const MasterState& state, const ServerTable& servers, Layout& layout, LiveEvents& live,
            bus::Endpoint& endpoint)
      : state_(state), servers_(servers), layout_(layout), live_(live), endpoint_(endpoint) {}

  // Runs until it is cancelled.
  Task<> run();
  // These events were just logged.
  void note(const std::vector<bus::Event>& events);

  // Called while sizes are wanted, for each report that a file or an upload is longer than the log says. May be empty.
  std::function<void(InodeId)> on_growth;

 private:
  struct Poll {
    SessionId session;
    std::uint64_t task = 0;
    bool starts_over = false;
    std::set<InodeId> truncated;  // since the request was sent, so the reply may have an earlier length
  };
  struct GrownFile {
    std::uint32_t chunk = 0;  // the index of the chunk that the size comes from
    std::uint64_t size = 0;
    std::vector<std::uint64_t> events;  // one for each name
    std::vector<std::string> paths;
  };
  // A replica is longer than the size that is known, and its chunk has no primary that could confirm it.
  struct Unconfirmed {
    std::uint64_t size = 0;
    Version failed;  // as in ChunkActivator::activate()
  };

  void update_polls();
  Task<> poll(ServerId server);
  // Returns false if the server must list the chunk again.
  bool take(ServerId server, const Poll& poll, const bus::AwaitGrowth::Length& report);
  void set_size(InodeId file, const Chunk& chunk, std::uint64_t end);
  std::uint64_t known_size(InodeId file) const;
  void note_tree(const bus::Event& event);
  // Replaces the events of a file in `files_`.
  void announce(InodeId file);
  void forget(InodeId file);
  Task<> confirm_lengths();
  Task<> confirm(ChunkHandle handle);

  // Set once.
  const MasterState& state_;
  const ServerTable& servers_;
  Layout& layout_;
  LiveEvents& live_;
  bus::Endpoint& endpoint_;

  // State.
  std::map<ServerId, Poll> polls_;
  std::map<InodeId, GrownFile> files_;
  std::map<ChunkHandle, Unconfirmed> unconfirmed_;
  TaskGroup tasks_;
};

}  // namespace gfs::master
