// The settings of a master, and the hooks of the process that runs it. Every part except state/ may read them.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/disk/disk.h"
#include "base/id.h"
#include "base/runtime/heap_meter.h"
#include "base/runtime/task.h"
#include "bus/bus.h"
#include "bus/protocol.h"
#include "bus/security/key_file.h"
#include "bus/security/keyring.h"

namespace gfs::master {

struct AlertMessage;  // master/health/alerts/alert_queue.h
struct Backup;        // master/files/backup/backup_file.h

struct Settings {
  bus::ListenAt listen;    // control and events; data is unused
  bus::Address advertise;  // empty: the bound address
  bus::Address gossip, gossip_advertise;
  bool format = false;                    // first format the directory, which must be empty or missing
  std::shared_ptr<const Backup> restore;  // the same, but begin with this state, in a log epoch of its own
  bus::Address join;  // an empty directory becomes a member of this master's group; for a member it is a hint
  // All other masters are lost for good: go on alone, in the next log epoch.
  bool recover_alone = false;
  // Continue in a new log epoch: 0 for the next one, else this one. For a directory that was restored from a copy.
  std::optional<std::uint64_t> adopt_epoch;
  std::uint32_t replicas = 3;             // of new files
  std::uint32_t minimum_for_writing = 2;  // members, if the goal is 3 or more and three servers are known; else 1
  Duration heartbeat = 1s;
  Duration suspect_after = 3s;  // without a heartbeat: no new leases for the server, and reads go elsewhere
  Duration lost_after = 10s;
  Duration lease = 60s;
  Duration election_timeout = 150ms;      // the shortest silence of the leader before an election; up to twice that
  Duration election_timeout_max = 10s;    // the longest, however slow disks and links are
  Duration heal_after = 1s;               // a chunk short of sound members waits this long for repair, but ...
  Duration repair_after = 30s;            // ... this long for a lost server to return,
  Duration repair_after_leaving = 10min;  // ... for a cleanly stopped one,
  Duration mass_loss_pause = 5min;        // ... and after very many were lost together
  std::uint64_t repair_per_server = 32 << 20;  // bytes a second into a server, and as much out of it; 0: no limit
  std::uint64_t repair_per_cluster = 0;        // bytes a second in total; 0: no limit
  std::uint32_t balance_threshold = 10;        // percent that a server may deviate from the mean fill; 0: no balancing
  // If all reachable replicas may have lost bytes in a power cut: wait this long for the others before using them.
  Duration salvage_after = 10min;
  Duration collect_after = 10min;  // a replica must have been garbage this long before its server moves it away
  // After a restore: chunks that no file has may have been written after the backup. They are kept this long.
  Duration orphans_kept = 24h * 30;
  std::uint64_t log_segment = 64ull << 20;
  std::uint64_t log_reserve = 64ull << 20;             // disk space for removing files when the disk is full; 0: none
  std::uint64_t checkpoint_after = 256ull << 20;       // bytes of log since the last checkpoint
  std::uint32_t shadows_max = 8;                       // shadows that may follow this master
  Duration trash = 72h;                                // removed files are kept this long
  std::uint64_t events_kept = 256ull << 20;            // bytes of past events, ...
  std::uint64_t events_kept_for_cursors = 1ull << 30;  // ... and of those that a cursor still needs
  std::uint64_t trash_items = 1'000'000;               // more items than this are deleted early
  std::uint64_t chunk_size = 64ull << 20;              // for tests only; never changes in the life of a cluster
  std::uint32_t protocol = bus::kProtocolVersion;      // for tests only: imitates another version
  std::uint32_t cut_max = 4096;                        // chunks that one log entry removes when a file is truncated
  std::uint32_t snapshot_step = 2000;                  // names and chunks that one log entry copies for a snapshot
  Duration let_go_every = 1min;                        // how often appended files let go of what is old
  bus::Keyring* keys = nullptr;                  // of this process; null: the cluster has none, and never gets any
  bus::KeepKey keep_key;                         // called when the cluster's keys have changed
  bus::MakeAdmin make_admin;                     // for a cluster that begins to use keys; empty: it cannot
  ClusterId key_cluster;                         // of the key; nil: not known
  bool new_admin = false;                        // first_admin becomes one even if there are others
  bus::PublicKey first_admin;                    // with `format`: the first key beside this master's own
  std::function<Result<>(ClusterId)> save_keys;  // with `format`: before the directory is a master's
  // Called once when the log can no longer be trusted, after a failed write or sync. The master answers nothing
  // afterwards. Empty: the process ends.
  std::function<void(const Error&)> fatal;
  // For tests: called when the master's view of a server changes ("up", "suspect", "lost", "left"), with the number of
  // rounds in which it was searched. Only with gossip.
  std::function<void(ServerId, std::string_view state, unsigned rounds)> on_server_state;
  // For tests: called when this master begins to lead a group in this term.
  std::function<void(std::uint64_t term)> on_lead;
  std::function<Task<>(AlertMessage)> send_alert;  // empty: nobody is told
  Duration alert_after = 10s;   // a health code has come or gone for this long: a server that restarts calls nobody
  Duration alert_repeat = 12h;  // while it holds; 0: never
  bool alerts_to_chat = false;  // a dead machine is then one alert, instead of one for each health code
  bool history = false;         // the leader measures load and trends, for the page
  std::function<std::string(const std::string& host)> page_url;  // as bus::HttpService::url(); empty: there is no page
  std::function<Task<std::string>(std::string part)> report;     // of the process (bus::Monitor); empty: it has none
  std::function<HeapUse()> measure_heap;                         // empty: memory sets no limit
  std::shared_ptr<DiskLock> lock;  // the directory's, if the caller has taken it; the master keeps it to its end

  struct BackupTo {
    Disk* disk = nullptr;  // of the continuous backup; null: there is none
    std::string path = {};
    std::function<Future<void>()> create = {};  // creates the disk's root before its first use
  } backup;
};

}  // namespace gfs::master
