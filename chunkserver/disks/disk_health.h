// DiskHealth: judges the state of one disk by the results of its operations.
//
//            syncs take much longer           mounted read-only, a refused write,       two looks in a row found
//            than they used to                10 errors within an hour                  nothing, or nothing that works
//   ok  ────────────────────────►  slow  ────────────────────────►  read_only  ─────────────────────►  failed
//       ◄────────────────────────        ◄──── a good probe, and the hour is over ────              (for good)
//
// If several conditions hold, the worst one counts. A disk can also be full: an operation gave no_space, and no probe
// has found room since.
//
// A disk's sync time is compared with its own past, which is not updated while the disk is slow. A disk is also
// slow while it is impaired, and counts as failed while it hangs (disk_strain.h).
//
// Pure; owned by DiskSet.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <string>

#include "base/disk/disk.h"
#include "base/time.h"
#include "bus/messages/types.h"
#include "chunkserver/disks/disk_strain.h"
#include "chunkserver/monitoring/disk_metrics.h"

namespace gfs::chunkserver {

class DiskHealth {
 public:
  struct Settings {
    // This many different errors within `errors_within` make a disk read-only: its sectors are failing one after another. 0:
    // errors are not counted.
    std::uint32_t errors_max = 10;
    Duration errors_within = 1h;
  };
  enum class Action : std::uint8_t { look, read, write, sync };

  explicit DiskHealth(Settings settings) : settings_(settings) {}

  // Notes a finished operation. `error`: null if it succeeded.
  void note(Action action, const Error* error, Duration took, Instant now);
  void note_space(const Result<Disk::Space>& space);
  // Notes the result of writing, syncing and reading back a small file. If that failed, `read`: the result of reading
  // one that has been there for long, past the machine's memory.
  void note_probe(const Result<>& probe, const Result<>& read = {});
  void fail(std::string reason);

  bus::DiskState state(Instant now) const;
  // Whether the disk takes mutations.
  bool writable(Instant now) const { return state(now) < bus::DiskState::read_only; }
  bool failed() const { return !gone_.empty(); }
  // Two looks in a row found nothing there, or two probes a disk that can be neither read nor written: give it up.
  bool absent() const { return std::max(absent_, dead_) >= kAbsentMax; }
  bool full() const { return !full_.empty(); }
  // Why the disk is not ok, or is full; empty if neither.
  std::string reason(Instant now) const;
  std::uint64_t errors() const { return errors_; }
  const DiskTimes& times() const { return times_; }
  DiskStrain& strain() { return strain_; }
  const DiskStrain& strain() const { return strain_; }

 private:
  static constexpr int kAbsentMax = 2;

  bool too_many_errors(Instant now) const;
  void note_sync(Duration took);

  Settings settings_;
  std::string gone_, refused_, full_, absent_reason_, last_error_;  // empty: does not apply
  int absent_ = 0, dead_ = 0;
  std::uint64_t errors_ = 0;
  std::deque<std::pair<Instant, std::string>> recent_;  // the last `errors_max` different errors
  std::uint64_t syncs_ = 0;
  std::uint64_t syncs_before_ = 0;  // the last probe
  double past_ = 0, lately_ = 0;    // seconds per sync
  bool slow_ = false;
  DiskTimes times_;
  DiskStrain strain_;
};

}  // namespace gfs::chunkserver
