// Scrubber: reads all replicas again and again, a little at a time, to find damage while other replicas can still
// repair it.
//
//   pass      reads all chunks in the order of their handles, spread evenly over the time `pass`, and never faster than
//             `rate_max`. A pass that an operator has started runs at `rate_max`, and slows down while clients are
//             served
//   bad       a block does not match its checksum: the store reports it to the master, which has the replica replaced
//   differs   the replica verifies, but all other members agree on other content of the same version: a write was lost,
//             bytes and checksum together. This replica reports itself as damaged. If there is no majority, the
//             difference
//             is logged and shown by `scrub status`, and nothing is discarded
//
// The position is kept across restarts (scrub_cursor.h). Chunks that are being written to are read, but not compared.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "bus/endpoint.h"
#include "bus/messages/client/chunkserver.h"
#include "bus/messages/client/master.h"
#include "bus/messages/client/scrub.h"
#include "chunkserver/disks/disk_set.h"
#include "chunkserver/format/scrub_cursor.h"
#include "chunkserver/heartbeat/master_link.h"
#include "chunkserver/replica/background_pace.h"

namespace gfs::chunkserver {

class Scrubber {
 public:
  struct Settings {
    Duration pass = 14 * 24h;             // 0: off
    std::uint64_t rate_max = 8ull << 20;  // bytes a second; 0: no limit
  };
  static constexpr Duration kSaveEvery = 60s;
  static constexpr Duration kIdle = 2s;     // a chunk is compared twice, this far apart
  static constexpr Duration kBetween = 5s;  // pause when there is nothing to do
  static constexpr std::uint64_t kRateLeast = 64 << 10;

  Scrubber(bus::Endpoint& endpoint, Disk& disk, DiskSet& disks, MasterLink& master, const BackgroundPace& pace,
           ServerId self, Settings settings)
      : endpoint_(endpoint),
        disk_(disk),
        disks_(disks),
        master_(master),
        pace_(pace),
        self_(self),
        settings_(settings) {}

  // Runs until it is cancelled. If the cursor is damaged, that is logged and the pass begins again.
  Task<> run();

  Task<bus::ScrubStatus::Reply> status(bus::ScrubStatus ask, bus::Caller caller);
  Task<bus::Done> control(bus::ControlScrub ask, bus::Caller caller);
  // Since the last pass ended, or the first one began.
  Duration unverified_for() const;

  // PrimaryOrder::is_mutating().
  std::function<bool(ChunkHandle)> is_mutating = [](ChunkHandle) { return false; };

 private:
  WallMs wall() const { return endpoint_.executor().wall_now(); }
  Task<> load();
  // Writes the current cursor; durable when it returns.
  Task<> save();
  void begin_pass();
  // True: there was something to do.
  Task<bool> step();
  Task<> read_all(ChunkHandle handle);
  // Identifies the content of a replica at one moment.
  struct Content {
    Version version;
    Serial serial;
    std::uint32_t digest = 0;
    bool operator==(const Content&) const = default;
  };
  struct Difference {
    Content own;
    std::vector<Content> others;
  };
  Task<> compare(ChunkHandle handle);
  // Nothing: no member differs, mutations are on their way, or there is none to compare with.
  Task<std::optional<Difference>> difference(ChunkHandle handle);
  Task<> pace(std::uint64_t bytes);
  std::uint64_t rate() const;
  Task<> measure();

  // Set once.
  bus::Endpoint& endpoint_;
  Disk& disk_;
  DiskSet& disks_;
  MasterLink& master_;
  const BackgroundPace& pace_;
  const ServerId self_;
  const Settings settings_;

  // State.
  ScrubCursor cursor_, saved_;
  bool loaded_ = false;
  std::uint64_t bytes_held_ = 0;  // measured from time to time
  Instant next_{};                // when the next bytes may be read
  Instant save_at_{}, measure_at_{};
  Semaphore saving_{1};  // one write at a time
};

}  // namespace gfs::chunkserver
