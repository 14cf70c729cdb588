// Plan: everything that a seed decides: faults and their rates, operations, settings. All of it is drawn in advance, so
// that it can be printed before the run.
//
// Swarm testing: each fault class is switched on or off independently; one seed in ten has no faults.
// A plain value, made once by make_plan().
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "base/result.h"
#include "base/time.h"
#include "tests/sim/cluster/capacity.h"

namespace gfs::sim {

// The fault classes that a seed chooses from, as --faults names them.
inline const std::set<std::string> kFaultClasses = {"loss",
                                                    "delay",
                                                    "repeat",
                                                    "late",
                                                    "partition",
                                                    "split",
                                                    "severed",
                                                    "swizzle",
                                                    "crash_chunkserver",
                                                    "crash_master",
                                                    "crash_client",
                                                    "power",
                                                    "power_chunkserver",
                                                    "power_all",
                                                    "pause",
                                                    "clock",
                                                    "disk",
                                                    "old_disk",
                                                    "file",
                                                    "lost_grants",
                                                    "replace_master"};

inline constexpr int kChunkservers = 5;
inline constexpr int kMastersMax = 3;

struct Plan {
  std::uint64_t seed = 0;
  bool site = false;        // the site simulation runs (site/site_run.h), and ignores faults and workload
  bool mirror = false;      // the mirror simulation runs (mirror/mirror_run.h)
  bool mount = false;       // the mount simulation runs (mount/mount_run.h)
  bool guarantees = false;  // the guarantees simulation runs (guarantees/guarantees_run.h)
  bool load = false;        // the load simulation runs (load/load_run.h), and takes `procedures` as its traits
  bool matrix = false;      // the site is that of the fault matrix, and `procedures` may name one of matrix/directed.h
  bool full_disks =
      false;  // the simulation of full disks runs (full_disks/full_disks_run.h); `procedures` are incidents
  std::set<std::string> procedures;  // that the operator of the site chooses from; empty: all
  bool keys = false;
  bool limited_client = false;    // the key of the last client is restricted to the directory of the data files
  Duration sync{};                // the longest sync on slow disks; 0: the disks are fast
  Duration round_trip{};          // the longest round trip on a slow network; 0: the network is fast
  Capacity capacity;              // of every machine
  bool default_settings = false;  // of the settings below, the daemons get only staging_max and log_reserve
  int masters = 1;
  bool one_address = false;  // clients and chunkservers are told the first master only
  int chunkservers = kChunkservers;
  int racks = 3;
  std::uint64_t disk_capacity = 0;  // of each chunkserver; 0: the default of SimDisk
  Duration faulty{};                // virtual time with faults; a calm phase follows
  std::set<std::string> faults;

  double loss = 0;
  double repeat = 0;
  double late = 0, late_writes = 0;  // share of all messages; of the clients' writes and appends
  double slow = 0.001;
  Duration delay_max = 400us;
  Duration between_faults = 10s;  // mean, of partitions and crashes
  Duration down_max = 10s;        // the longest time that a process stays dead or a link blocked
  double long_pause = 0.3;        // share of pauses that outlast every lease
  double clock_drift = 0;         // clocks run at a rate of 1 +- this
  double grant_loss = 0, grant_repeat = 0;
  int victim = 0;  // the chunkserver whose machine loses power, or whose disk has errors or goes back in time
  bool many_victims = false;  // power cuts hit any chunkserver: unsynced writes then count as possibly lost

  Duration think = 300ms;  // mean pause of a client between operations
  Duration linger{};       // the longest pause between two writes through one open file
  // Weights of the operations.
  std::uint32_t names = 40, writes = 25, appends = 15, reads = 20, kept = 5, records = 25, scans = 8, truncates = 6,
                snapshots = 8, packs = 5;
  std::uint64_t chunk_size = 64 << 20;
  std::uint32_t groups = 4;         // directories of colliding names, each used by one client at a time
  std::uint32_t shared_groups = 2;  // and by all at once
  std::uint32_t data_files = 5;
  std::uint32_t lone = 0;  // how many of them, counted from the last, are acknowledged by the primary alone
  std::uint64_t bytes_max = 192 << 10;  // of one write
  std::uint32_t append_files = 3;
  std::uint64_t append_room = 64 << 10;  // free space in the first chunk of each append file
  std::uint64_t record_max = 64 << 10;
  double record_large = 0;  // share of records of 1 to 3 MiB
  std::uint64_t append_batch = 1 << 20;
  std::uint64_t append_in_flight = 16;
  std::uint64_t append_kept = 0;  // append files keep about this much at their ends; 0: everything

  Duration deadline = 30s;  // of a client's operations; short ones end unknown more often

  Duration master_disk = 500us;  // the longest time that an operation of a master's disk takes
  std::uint64_t log_segment = 64 << 20;
  std::uint64_t checkpoint_after = 256 << 20;
  std::uint64_t log_reserve = 0;
  Duration trash{};  // how long removed files are kept
  std::uint64_t journal_segment = 64 << 20;
  std::uint64_t window = 8 << 20;
  std::uint64_t fragment = 1 << 20;
  std::uint64_t staging_max = 256 << 20;
  Duration data_wait = 1s;
  Duration lease = 60s;
  Duration heartbeat = 1s;
  Duration layout_age = 30s;
  std::uint32_t cut_max = 4096;        // chunks that one step of a truncation removes
  std::uint32_t snapshot_step = 2000;  // names and chunks that one step of a snapshot copies
  std::uint32_t events_kept = 0;       // bytes, also for cursors; 0: the defaults
  Duration collect_after = 20s;        // age at which garbage is collected
  Duration quarantine_time = 72h;
  std::uint64_t collect_limit = 1'000'000;  // no operator is there to allow more
  std::string mutant;

  bool has(const std::string& fault) const { return faults.contains(fault); }
  bool damages_disks() const { return has("disk") || has("file"); }
  bool ages() const { return guarantees && procedures.contains("aging"); }
  // The features of a run of the guarantees. Unless procedures are chosen, the seed draws each one independently.
  static constexpr std::array kFeatures{"aging", "expiry", "late_restore", "mirrors", "objects", "queues"};
  std::set<std::string> features() const;
  // A late restore may then take hours, and outlast the quarantine.
  bool only_restores_late() const { return features() == std::set<std::string>{"late_restore"}; }
  std::string text() const;
};

// How stale a read through an open file may be: the client uses a layout for this long, and the servers in it were
// members when it was fetched.
inline Duration staleness(const Plan& plan) { return plan.layout_age + 5s; }

// `faults`: the classes to choose from; with `exactly` all of them are on. `masters`: 0 lets the seed choose.
Plan make_plan(std::uint64_t seed, double minutes, std::set<std::string> faults, bool exactly, std::string mutant,
               int masters = 0);
// The parts of a deployment that options can fix. The seed chooses those that are empty.
struct Deployment {
  std::optional<bool> site, keys, slow;
  bool finite = false;  // the seed draws a capacity, which is never tight if `slow` is false
};
// Chooses between the two simulations, keys and hardware. Without it, a plan has no keys and fast hardware.
void choose_deployment(Plan& plan, const Deployment& fixed);
// Parses "all", "none" or a comma-separated list.
Result<std::set<std::string>> parse_faults(const std::string& text);

}  // namespace gfs::sim
