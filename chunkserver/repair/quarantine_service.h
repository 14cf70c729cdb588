// QuarantineService: moves replicas that the master calls garbage into quarantine, and unlinks them after some time.
//
// The master decides what is garbage. This server refuses if it holds a newer version than the master names, or if too
// many replicas would go at once without an operator's permission (QuarantineLimit). Ages are measured by the master's
// time, so a wrong clock on this server has no effect. If the master's time jumps ahead, nothing is unlinked for the
// length of the quarantine.
//
// Owned by ChunkServer; lives on its executor's thread. An order is completed even if its connection is lost.
#pragma once

#include <cstdint>
#include <functional>
#include <map>

#include "bus/endpoint.h"
#include "bus/messages/cluster/garbage_collection.h"
#include "chunkserver/disks/disk_set.h"
#include "chunkserver/heartbeat/master_link.h"
#include "chunkserver/repair/quarantine_limit.h"
#include "chunkserver/repair/turnover_file.h"

namespace gfs::chunkserver {

class QuarantineService {
 public:
  struct Settings {
    QuarantineLimit::Settings limit;
    Duration quarantine = 72h;
    bool purge_when_full = false;
  };

  // `first_disk` has the server's own files.
  QuarantineService(Executor& executor, Disk& first_disk, DiskSet& disks, MasterLink& master, Settings settings)
      : executor_(executor),
        disks_(disks),
        master_(master),
        settings_(settings),
        limit_(settings.limit),
        file_(first_disk) {}

  void serve(bus::Endpoint& endpoint);
  // Unlinks old replicas. Runs until it is cancelled.
  Task<> run();

  Task<bus::ListHeld::Reply> list_held(bus::ListHeld ask, bus::Caller caller);
  Task<bus::CollectChunks::Reply> collect(bus::CollectChunks ask, bus::Caller caller);
  Task<bus::NoteDropped::Reply> note_dropped(bus::NoteDropped ask, bus::Caller caller);
  Task<bus::AllowCollection::Reply> allow(bus::AllowCollection ask, bus::Caller caller);
  Task<bus::RestoreChunk::Reply> restore(bus::RestoreChunk ask, bus::Caller caller);
  Task<bus::PurgeQuarantine::Reply> purge(bus::PurgeQuarantine ask, bus::Caller caller);
  Task<bus::ListQuarantine::Reply> list_quarantine(bus::ListQuarantine ask, bus::Caller caller);

  // The lengths of all replicas that this process has quarantined for a master.
  std::int64_t collected_bytes() const { return collected_bytes_; }

  // Called for each replica that went into quarantine. `index`: the entry of the master's log that decided it.
  std::function<void(ChunkHandle, Version, Garbage, std::uint64_t index)> on_collected;
  // Called every second; may be empty.
  std::function<void()> on_turn;

 private:
  using Done = bus::CollectChunks::Done;

  Task<bus::CollectChunks::Reply> collect_now(bus::CollectChunks ask);
  Task<Done> collect_one(bus::CollectChunks::Item item, std::uint64_t index, bool ordered);
  static Result<> check_sender(const bus::Caller& caller);
  Result<std::int64_t> time() const;
  // Counts replicas that earlier processes moved into quarantine.
  void remember_earlier_lives(std::int64_t now_ms);
  QuarantineLimit::Stock stock() const;
  // Tells the limit what has been written since the last call.
  void count_arrivals();
  bool jumped_ahead(std::int64_t now_ms);
  Task<> turn();

  // Set once.
  Executor& executor_;
  DiskSet& disks_;
  MasterLink& master_;
  const Settings settings_;

  // State.
  QuarantineLimit limit_;
  TurnoverFile file_;
  std::optional<TurnoverFile::Saved> earlier_;  // what the last process had counted
  bool remembered_ = false;
  QuarantineLimit::Amount counted_;  // of what has come
  std::int64_t collected_bytes_ = 0;
  std::map<ChunkHandle, Instant> restored_;  // restored by an operator: not collected again until then
  std::int64_t seen_ms_ = 0;                 // the master's time at the last look ...
  Instant seen_at_{};
  Instant put_off_until_{};  // ... and until when nothing is unlinked after a jump
  Semaphore orders_{1};
  TaskGroup tasks_;
};

}  // namespace gfs::chunkserver
