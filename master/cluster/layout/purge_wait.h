// PurgeWait: keeps a writer waiting while too few servers have room for a chunk, but deleted data will make that room.
//
// Readers can delay a purge by half a minute (repair/located_chunks.h), which is as long as a client tries. The waiting
// requests count as making progress, so their deadlines do not pass.
//
// The writers of one shortage wait for kLongest in all. After that they get their errors at once, until there is room,
// or no deleted data is left that would make it.
//
// Owned by Layout; lives on its loop.
#pragma once

#include <map>

#include "master/cluster/layout/chunk_placer.h"
#include "master/cluster/layout/recent_chunks.h"

namespace gfs::master {

class PurgeWait {
 public:
  static constexpr Duration kLongest = 45s;

  PurgeWait(const MasterState& state, const ChunkPlacer& placer, Executor& executor)
      : state_(state), placer_(placer), executor_(executor) {}

  // Belongs to one request.
  struct Waiter {
    int last_tries = 0;  // that are left for the time when the room has come
  };
  // After a failure for lack of space: pauses for a moment and returns true if another try is worth it.
  Task<bool> pause(InodeId file, Waiter& waiter);
  // Waits until a new chunk of the file fits, or waiting is useless.
  Task<> wait(InodeId file);
  // The same, but only if a member has just refused a write to this chunk for lack of space.
  Task<> wait_if_refused(InodeId file, ChunkHandle handle);
  void note_refused(ChunkHandle handle) { refused_.note(handle, executor_.now()); }
  // Ends the shortages that are over.
  void tick();
  bool has_waiters() const { return executor_.now() < waiting_until_; }

 private:
  // The number of servers that a chunk of the file needs. 0: the file is gone.
  std::size_t servers_for(InodeId file) const;
  // Whether that many servers will have this much space after purging, but not before.
  bool is_coming(std::size_t servers, std::uint64_t bytes) const;
  bool is_any_room_coming(std::size_t servers) const;

  const MasterState& state_;
  const ChunkPlacer& placer_;
  Executor& executor_;

  // When a writer first met each shortage, by the number of servers that a chunk needs.
  std::map<std::size_t, Instant> shortages_;
  Instant waiting_until_{};
  RecentChunks refused_{10s};
};

}  // namespace gfs::master
