// DiskMemory: remembers the last reported progress of each chunkserver disk. A disk that later reports less progress
// was restored from an older image, and lacks writes that it had acknowledged.
//
// * A disk's new generation is logged before its server's registration is acknowledged. An image from before the
//   server's last start is therefore always detected, even if the master has restarted since.
// * An image of the same generation is detected by the journal position in each heartbeat. That position is logged
//   at most every ten minutes.
// * A disk that the master does not know is trusted, for example after an upgrade or in a new log epoch.
//
// Owned by ServerService; lives on the master's loop.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "base/time.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class DiskMemory {
 public:
  static constexpr Duration kLogEvery = 10min;

  DiskMemory(const MasterState& state, Journal& journal) : state_(state), journal_(journal) {}

  // The disks that are older than the master remembers.
  std::vector<DiskId> older(ServerId server, const std::vector<bus::DiskProgress>& reported) const;
  // Records the disks of an accepted registration. Returns the disks whose generation is now in the log.
  Task<std::vector<DiskId>> accept(ServerId server, std::vector<bus::DiskProgress> reported, Instant now);
  // Records the progress in a heartbeat.
  Task<> note(ServerId server, std::vector<bus::DiskProgress> reported, Instant now);

 private:
  struct Latest {
    SeenDisk seen;
    Instant logged{};
  };

  // Returns the latest progress from the log or a heartbeat, or nullopt for an unknown disk.
  std::optional<SeenDisk> known(ServerId server, DiskId disk) const;
  Task<> commit(ServerId server, std::vector<SeenDisk> disks, Instant now);

  const MasterState& state_;
  Journal& journal_;
  std::map<std::pair<ServerId, DiskId>, Latest> latest_;  // only of disks in the log
};

// Whether the disk reports less progress than it did earlier.
bool is_older(const SeenDisk& known, const bus::DiskProgress& reported);

}  // namespace gfs::master
