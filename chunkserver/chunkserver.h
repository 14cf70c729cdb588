// ChunkServer: one server that keeps chunks. It owns the store, the services and the session with the master, and
// connects them.
//
// Everything runs on the executor's thread. Real clusters, embedded ones and the simulator use the same object.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/id.h"
#include "base/monitoring/sheet.h"
#include "base/random.h"
#include "base/runtime/executor.h"
#include "bus/bus.h"
#include "bus/protocol.h"
#include "bus/security/key_file.h"
#include "bus/security/keyring.h"
#include "chunkserver/disks/data_disk.h"

namespace gfs::chunkserver {

struct Settings {
  bus::Keyring* keys = nullptr;  // of this process; null: the cluster has none, and never gets any
  bus::KeepKey keep_key;         // called when the cluster gets keys, or other masters
  std::vector<bus::Address> masters;
  bus::ListenAt listen;     // control and data
  bus::ListenAt advertise;  // empty fields: as bound
  bus::Address gossip, gossip_advertise;
  std::string rack = "default";
  std::string name;                          // for people; empty: none
  std::uint64_t staging_max = 256ull << 20;  // pushed bytes that are not applied yet; a push beyond this is refused
  Duration staging_age = 60s;                // pushed bytes that no order has named are dropped after this
  Duration data_wait = 1s;                   // how long an order waits for its bytes before it fails with missing_data
  std::uint64_t journal_segment = 64ull << 20;
  std::uint64_t direct_io_min = 256u << 10;    // reads and writes from this size on bypass the page cache; 0: none do
  std::uint64_t space_reserve = 256ull << 20;  // below this (at most 1 % of the disk) writes get no_space
  // Replicas that no file needs stay in quarantine this long before they are unlinked.
  Duration quarantine_time = 72h;
  // The oldest are unlinked earlier as the disk fills. But those from before a new epoch of the master's log stay for
  // `quarantine_time`, as its files may need them, unless this is set and no chunk fits on the disk.
  bool purge_when_full = false;
  // Within `collect_window`, at most this many replicas, or this many percent of those held, go into quarantine, more
  // than new ones came within a day, unless an operator allows it.
  std::uint64_t collect_limit = 100;
  std::uint32_t collect_percent = 5;
  Duration collect_window = 1h;
  // The scrubber reads everything once in this time (0: never), and at most this many bytes a second (0: no limit).
  Duration scrub_pass = 14 * 24h;
  std::uint64_t scrub_rate = 8ull << 20;
  // While this server serves clients, and for a moment afterwards, all copies for repair and balance together write at
  // most this many bytes a second, and a scrub that an operator has started reads no faster (0: neither slows down).
  // The default is an eighth of what the master allows: clients hardly notice it, and ten servers that are always busy
  // replicate a lost 1 TiB in seven hours.
  std::uint64_t yield_rate = 4ull << 20;
  // A disk with this many errors within an hour takes no more new chunks or mutations (0: errors are not counted).
  std::uint32_t disk_errors_max = 10;
  // How often a small file is written, synced and read back on each disk; every 5 s on a disk that is not ok.
  Duration disk_probe = 30s;
  std::vector<std::string> forget_disks;  // directories, named as before, whose disks will not come back
  // The first directory is empty, and may be the mount point of a missing disk: a master is asked before it is used.
  bool maybe_unmounted = false;
  std::uint64_t chunk_size = 64ull << 20;          // for tests only: must equal the master's
  std::uint32_t protocol = bus::kProtocolVersion;  // for tests only: imitates another version
  // Chunks whose committed length is remembered. About others a secondary asks the primary.
  std::size_t commit_marks = 65536;
  // For the simulator's checkers only: called for each mutation that this server has applied, and for each one that it
  // has acknowledged as primary.
  std::function<void(ServerId, ChunkHandle, Version, Serial, RequestId)> on_applied;
  std::function<void(ServerId, ChunkHandle, Version, Serial, RequestId)> on_acknowledged;
  // Called for each replica that goes into quarantine. `index`: the entry of the master's log that decided it.
  std::function<void(ServerId, ChunkHandle, Version, bool orphan, std::uint64_t index)> on_collected;
  std::function<Task<std::string>(std::string part)> report;  // of the process (bus::Monitor); empty: it has none
};

class ChunkServer {
 public:
  // `disks`: the first one must be present. `gossip`: a bus for gossip alone; null: this server does not take part in
  // gossip.
  ChunkServer(Executor& executor, Random& random, bus::Bus& bus, std::vector<DataDisk> disks, Settings settings,
              bus::Bus* gossip = nullptr);
  ChunkServer(Executor& executor, Random& random, bus::Bus& bus, Disk& disk, Settings settings,
              bus::Bus* gossip = nullptr);
  ~ChunkServer();  // like kill -9

  // Locks the directory, recovers the store from metadata files and journal, listens, and begins to register in the
  // background. An empty directory gets an identity: a new ServerId; the cluster is added at the first registration and
  // never changes. in_use, corrupt, wrong_version, read_only. Whether the directory belongs to another cluster is known
  // only at registration: see fatal(). refused: it may be the mount point of a known server's disk (maybe_unmounted).
  Task<> start();
  // Signs off at the master, writes a checkpoint of the store, and stops serving.
  Task<> stop();

  bus::ListenAt listening() const;  // after start()
  bool registered() const;
  // For monitoring.
  Task<> observe(Sheet& sheet);
  // JSON: its disks, and whether a master leads it.
  Task<std::string> status();
  // unavailable: no master has its report.
  Result<> is_ready() const;

  // Waits until this server has registered for the first time: it listens, and the master knows it.
  Task<> ready();

  // Waits for an error that this server cannot go on with (wrong_cluster, a disk that it can no longer trust).
  Task<Error> fatal();

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace gfs::chunkserver
