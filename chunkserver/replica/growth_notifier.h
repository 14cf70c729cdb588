// GrowthNotifier: reports that more of a chunk is committed: to requests that wait here, and, as notices, to
// subscribers.
//
// Both learn the new state, not each change. A request that is woken reads the state itself, and many commits in a
// short time give one notice with the last state. So a chunk that takes thousands of appends a second costs a
// subscriber a hundred notices a second, and a chunk without subscribers costs nothing.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "base/runtime/task.h"
#include "bus/endpoint.h"
#include "chunkserver/disks/disk_set.h"
#include "chunkserver/heartbeat/master_link.h"
#include "chunkserver/replica/commit_marks.h"

namespace gfs::chunkserver {

class GrowthNotifier {
 public:
  struct Settings {
    std::size_t waiting_max = 4096;  // requests
    Duration notice_every = 10ms;    // for each chunk
  };

  // A request that waits for a chunk. Create it before reading the chunk's state, so that it sees every later change.
  class Watch {
   public:
    Watch(GrowthNotifier& notifier, ChunkHandle handle);
    ~Watch();
    Watch(const Watch&) = delete;
    Watch& operator=(const Watch&) = delete;

    // Waits for a change since the construction or since the last change(), at most until `until`.
    Task<> change(Instant until);

   private:
    friend GrowthNotifier;
    // Notes a change. Returns the promise to set if a coroutine is waiting.
    std::optional<Promise<void>> wake();

    GrowthNotifier& notifier_;
    const std::pair<ChunkHandle, std::uint64_t> key_;  // its key in watches_
    bool changed_ = false;
    std::optional<Promise<void>> woken_;
    TimerId timer_ = 0;
  };

  GrowthNotifier(bus::Endpoint& endpoint, const DiskSet& disks, const CommitMarks& marks, const MasterLink& master,
                 ServerId self, Settings settings)
      : endpoint_(endpoint), disks_(disks), marks_(marks), master_(master), self_(self), settings_(settings) {}
  ~GrowthNotifier();
  GrowthNotifier(const GrowthNotifier&) = delete;
  GrowthNotifier& operator=(const GrowthNotifier&) = delete;

  // overloaded: too many requests are waiting.
  Result<> room() const;
  // Call when more of the chunk may be committed, when its version has changed, or when it is gone.
  void changed(ChunkHandle handle);

 private:
  struct NoticeState {
    bool again = false;  // there was a change after the last notice
    TimerId timer = 0;
  };
  void notify(ChunkHandle handle);
  void publish(ChunkHandle handle) const;

  // Set once.
  bus::Endpoint& endpoint_;
  const DiskSet& disks_;
  const CommitMarks& marks_;
  const MasterLink& master_;
  const ServerId self_;
  const Settings settings_;

  // State.
  std::uint64_t last_watch_ = 0;
  std::map<std::pair<ChunkHandle, std::uint64_t>, Watch*> watches_;  // by chunk, in order of arrival
  std::map<ChunkHandle, NoticeState> notices_;                       // chunks with a notice in the last moment
};

}  // namespace gfs::chunkserver
