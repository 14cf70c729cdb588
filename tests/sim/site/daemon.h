// Daemon: a master or a chunkserver of the site, with its data directory, its settings and its service manager.
//
// A started daemon is enabled until it is killed or stopped: it starts with its machine, and again after it has exited.
// It runs with the default settings, except for sizes and for the waits before a repair.
//
// Owned by the Site, which outlives it. One thread.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "master/master.h"
#include "tests/sim/environment/sim_bus.h"
#include "tests/sim/environment/sim_disk.h"
#include "tests/sim/environment/sim_executor.h"
#include "tests/sim/keys/node_keys.h"

namespace gfs::sim {

class Site;
struct Machine;

inline constexpr std::uint64_t kSiteChunkSize = 1 << 20, kFullDisksChunkSize = 256 << 10;

// The flags of gfs-master that are given for one start only.
struct StartFlags {
  bool format = false, recover_alone = false, new_admin = false;
  std::shared_ptr<const master::Backup> restore = {};
};

// What the operator has made of a daemon. The checkers take it as the truth.
enum class Membership : std::uint8_t {
  joining,  // it may or may not be a member yet
  member,
  leaving,  // it may or may not be a member any more
  removed,
  superseded,  // a master that was given up by a restore or by --recover-alone
};

class Daemon {
 public:
  Daemon(Site& site, Machine& machine, bus::Role role, std::string name);
  ~Daemon();

  void start(StartFlags flags = {});
  // Ends the process as kill -9 does, and disables the daemon.
  void kill();
  // Ends the process as SIGTERM does, and disables the daemon.
  Task<> stop();
  // Kills the process, and lets the service manager restart it.
  void crash();
  // Pauses the process for a while, as a busy machine does.
  void stall(Duration time);
  // For the Site. Without power the process is frozen rather than ended, so that its peers see only silence.
  void lose_power();
  void regain_power();

  bool is_master() const { return role_ == bus::kMaster; }
  // The process has started successfully, and its machine has power.
  bool up() const;
  // It is a member that is up and able to work.
  bool serves() const { return up() && membership == Membership::member && !impaired; }
  bool leads() const;
  // The error with which the last process exited, since the last call of start().
  const std::optional<Error>& exit_error() const { return exit_error_; }

  const std::string& name() const { return name_; }
  Machine& machine() const { return machine_; }
  bus::Address address() const;
  // Its name in the SimNetwork. The two daemons of a machine differ, so that a firewall can separate them.
  std::string host() const;
  SimDisk& disk() { return disk_; }
  // Gives a chunkserver another disk, which it uses from its next start.
  void add_disk(std::uint64_t size);
  std::vector<SimDisk*> disks();
  // In the order of disks(). Empty unless Site::choose_disks is set.
  const std::vector<std::uint64_t>& disk_sizes() const { return disk_sizes_; }
  // Returns a master's continuous backup, as its disk has it now.
  Task<std::shared_ptr<const master::Backup>> continuous_backup();

  // Settings.
  std::vector<bus::Address> masters;  // --master of a chunkserver; the first is --join of a master
  std::optional<bus::Token> token;
  KeyFiles keys;

  ServerId id;  // of a chunkserver, once the operator has seen it
  Membership membership = Membership::joining;
  bool impaired = false;  // by a full or restored disk or by a firewall; it may exit, and counts as down

 private:
  struct Process;

  void launch(StartFlags flags);
  Task<> run(StartFlags flags);
  Task<> get_key();
  Task<> run_master(StartFlags flags);
  Task<> run_chunkserver();
  void exited(Error error, bool restart);
  void end_process();
  void restart_after(Duration wait);

  Site& site_;
  Machine& machine_;
  const bus::Role role_;
  const std::string name_;
  Random random_;
  SimDisk disk_;
  std::deque<SimDisk> added_disks_;
  std::vector<std::uint64_t> disk_sizes_;
  std::shared_ptr<SimDisk> backup_disk_;  // it stays in the machine when the master is replaced; may be null
  bool enabled_ = false;
  std::uint64_t changes_ = 0;  // counts starts and ends, and so invalidates timers
  std::optional<Error> exit_error_;
  std::unique_ptr<Process> process_;
};

}  // namespace gfs::sim
