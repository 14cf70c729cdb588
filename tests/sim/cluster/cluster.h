// Cluster: one master or a group of them, the chunkservers (five by default) and their machines, in virtual time.
// Processes die and restart on the same disks, when the caller says so. Like the daemons, each process has a second bus
// for gossip; faults of a machine hit both.
//
// With Plan::keys, the first master creates the keys of the cluster, and every other node joins with a token.
//
// Every node object is destroyed before the world. One thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/runtime/task_group.h"
#include "chunkserver/chunkserver.h"
#include "master/health/alerts/alert_queue.h"
#include "master/master.h"
#include "tests/sim/cluster/clocks.h"
#include "tests/sim/cluster/master_log.h"
#include "tests/sim/environment/sim_bus.h"
#include "tests/sim/environment/sim_disk.h"
#include "tests/sim/environment/sim_executor.h"
#include "tests/sim/keys/client_process.h"
#include "tests/sim/keys/node_keys.h"
#include "tests/sim/plan.h"

namespace gfs::sim {

inline const std::string kMasterAddress = "tcp://master:7500";
// "master", "master1", "master2".
std::string master_host(int number);
bus::Address master_address(int number);
// What clients and chunkservers are told: all of them or one, by the plan.
std::vector<bus::Address> known_masters(const Plan& plan);
// The settings of a client that is given the addresses of all masters.
client::Settings operator_settings(const Plan& plan);

class Cluster {
 public:
  using MutationHook = std::function<void(int server, std::uint64_t life, ChunkHandle, Version, Serial, RequestId)>;

  Cluster(SimExecutor& world, bus::SimNetwork& network, const Plan& plan);
  ~Cluster();

  // The first one is formatted; the others join it. Does nothing after lose_master().
  void start_master(int number = 0);
  void start_chunkserver(int number);
  // As kill -9.
  void kill_master(int number = 0);
  void kill_chunkserver(int number);
  // The machine loses power; nothing runs on it until it is started.
  void power_cut_master(int number = 0);
  void power_cut_chunkserver(int number);
  // The master's disk is gone for good. The machine gets an empty one, and its master joins the others when it is
  // started after replace_master().
  void lose_master(int number);
  // A bit of the master's log is another one now. It starts again at once.
  void damage_master(int number);
  // It has not been replaced yet.
  bool damaged(int number) const { return masters_[number].damaged; }
  void replace_master(int number);
  // Call it before a file of this master is damaged. It keeps the present log for the checkers, and from now on the
  // master is restarted if it exits with a disk error.
  void expect_bad_file(int number);

  // Stops the process on `host` ("master", "cs0", ...), as SIGSTOP does: nothing of it runs, and messages to it wait.
  // The caller chooses whether its late timers or its messages come first when it resumes. False: it does not run, or
  // is stopped already.
  bool pause(const std::string& host);
  void resume(const std::string& host, bool timers_first);
  // The chunkserver's machine gets another address (SimBus::move_to).
  void move_chunkserver(int number, const std::string& address);
  // The host in --listen of chunkservers, from their next start on; empty: the machine's own.
  std::string listen_host;
  // The protocol number of the daemons that start from now on, which imitates another version of gfs.
  std::uint32_t protocol = bus::kProtocolVersion;
  // Sets the machine's wall clock forward or back.
  void step_wall(const std::string& host, Duration by);
  // Copies the first master's directory, and, while the master is dead, restores such a copy.
  std::map<std::string, std::string> copy_master() const;
  void restore_master(const std::map<std::string, std::string>& copy);
  // The same from within a task.
  Task<> put_back_master(std::map<std::string, std::string> copy);
  // master::Settings::adopt_epoch for the next start of the master.
  std::optional<std::uint64_t> adopt_epoch;

  bool master_up(int number = 0) const { return masters_[number].life != nullptr; }
  // The master runs, and its start has completed.
  bool master_ready(int number) const;
  // One that leads; -1: none does. A master may not know yet that another one has taken over.
  int leader() const;
  bool chunkserver_up(int number) const { return servers_[number].life != nullptr; }
  bool registered(int number) const;
  // How many processes have been started on this chunkserver's disk.
  std::uint64_t lives(int number) const { return servers_[number].lives; }
  // All masters run, one of them leads, and every chunkserver is registered.
  bool whole() const;
  // Failed starts, and processes that ended by themselves. No injected fault explains them.
  const std::vector<std::string>& broken() const { return broken_; }

  // The first admin key, which lists only the first master. It exists once that master has been formatted.
  const ClientKey& admin_key() const { return admin_key_; }

  SimDisk& disk(int chunkserver) { return *servers_[chunkserver].disk; }
  SimDisk& master_disk(int number) { return *masters_[number].disk; }
  MasterLogs master_logs() const;
  // The chunkserver must run.
  bus::BusCounters gossip_counters(int chunkserver) const;
  // The number of registered chunkservers.
  int registered() const;

  // For the masters that start from now on.
  master::SendAlert send_alert;
  // See master::Settings::on_server_state.
  std::function<void(ServerId, std::string_view state, unsigned rounds)> on_server_state;
  // A master leads its group in this term. `machine`: with another disk it is another one.
  std::function<void(const std::string& machine, std::uint64_t term)> on_lead;
  MutationHook on_applied;
  MutationHook on_acknowledged;
  // See chunkserver::Settings::on_collected: a server has moved a replica into quarantine.
  std::function<void(ServerId, ChunkHandle, Version, bool orphan, std::uint64_t index)> on_collected;

 private:
  struct Life;
  struct Machine {
    std::string host;
    std::unique_ptr<SimDisk> disk;
    MachineClock clock;
    std::uint64_t lives = 0;
    std::unique_ptr<Life> life;
    KeyFiles keys;
    std::optional<bus::Token> token;
    // Of masters.
    std::size_t disks = 0;  // that it has had
    std::unique_ptr<KeptLog> log;
    bool lost = false;
    bool had_bad_file = false;
    bool damaged = false;  // its log, and nobody could replace it yet
  };

  // Starts the process once it has a key. A node without a key is invited and joins first.
  void launch(Machine& machine, bus::Role role, std::function<void()> run);
  Task<> get_key(Machine& machine, bus::Role role);
  void run_master(int number);
  void run_chunkserver(int number);
  Machine* find(const std::string& host);
  void kill(Machine& machine);
  static std::string name_of_life(const Machine& machine);
  void master_started(const std::string& life, const Result<>& result);
  void give_disk(Machine& machine, std::uint64_t seed);
  // A damaged master ends while no other one leads. Its supervisor starts it again.
  void start_again(int master, std::uint64_t life);
  // The process ended by itself. After a disk error this is right, and the machine's supervisor restarts it.
  void ended(int chunkserver, std::uint64_t life, const Error& error);
  std::uint64_t seed_of(const Machine& machine) const;

  SimExecutor& world_;
  bus::SimNetwork& network_;
  const Plan& plan_;
  bool formatted_ = false;
  ClientKey admin_key_;
  std::vector<std::string> broken_;
  std::vector<Machine> masters_;
  std::vector<std::pair<std::unique_ptr<SimDisk>, std::unique_ptr<KeptLog>>> lost_;
  std::vector<Machine> servers_;
};

}  // namespace gfs::sim
