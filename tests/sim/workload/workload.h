// Workload: three clients that use the cluster as applications do, and record their operations and the answers.
//
// * Data files are shared by all clients. While a client appends to one at an offset, no other client does, because the
//   offset belongs to the open file.
// * Append files take records of all clients at once.
// * A group of names is a directory. Some groups are used by one client at a time, others by all at once. After an
//   operation of unknown outcome a group stays unused until no message of it can be under way.
//
// One thread.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/runtime/task_group.h"
#include "client_cli/client/filesystem.h"
#include "tests/sim/checkers/certificate.h"
#include "tests/sim/checkers/names.h"
#include "tests/sim/cluster/clocks.h"
#include "tests/sim/environment/sim_bus.h"
#include "tests/sim/environment/sim_executor.h"
#include "tests/sim/history/append_history.h"
#include "tests/sim/history/history.h"
#include "tests/sim/keys/client_process.h"
#include "tests/sim/plan.h"

namespace gfs::sim {

inline constexpr int kClients = 3;

// Whether the key of this client is restricted to the directory of the data files.
inline bool is_limited(const Plan& plan, int client) { return plan.limited_client && client == kClients - 1; }

// A client's state for one append file. It survives the client's crashes.
struct Writer {
  ClientId client;
  std::uint64_t next = 1;             // number of its next record
  std::set<std::uint64_t> undecided;  // to be repeated
  std::int64_t asked_ms = 0;          // the master's time before the first undecided record was sent
};

// A snapshot of a file that is written to all the time. It shows the file as of one moment between `asked` and `made`.
struct KnownSnapshot {
  std::uint64_t number = 0;
  std::string path, name;  // without a name it is an ordinary tree
  std::string top;         // of the copy: `path` itself, or the directory that contains it
  std::size_t file = 0;
  bool appended = false;  // the source is an append file, else a data file
  Instant asked{}, made{};
  Instant moment{};                           // the earliest possible moment, by the writes seen in it
  std::map<std::uint64_t, std::string> seen;  // bytes already read, by offset
};

// State that all clients share.
struct Shared {
  explicit Shared(const Plan& of);
  // All machines may have lost unsynced data.
  void power_lost(Instant now) {
    history.power_lost(now);
    appends.power_lost(now);
  }

  const Plan& plan;
  std::array<ClientKey, kClients> client_keys;
  History history;
  AppendHistory appends;
  NameChecker names;
  std::vector<NameEvent> name_events;
  std::vector<Instant> group_free;           // when each group may be used; Instant::max(): in use
  std::vector<Instant> file_free;            // the same for appends at an offset
  std::vector<std::vector<Writer>> writers;  // by client and append file
  std::uint64_t last_stream = 100;           // lower numbers belong to writers that keep their ids
  std::uint64_t last_truncated_file = 0, last_snapshot = 0, last_tree = 0;
  std::vector<KnownSnapshot> snapshots;
  std::uint64_t lives = 0;  // of clients
  bool stopping = false;
};

class Client;

class Workload {
 public:
  Workload(SimExecutor& world, bus::SimNetwork& network, Shared& shared);
  ~Workload();

  void start_client(int number);
  void kill_client(int number);
  // See Cluster.
  bool pause(const std::string& host);
  void resume(const std::string& host);
  void step_wall(const std::string& host, Duration by);
  // Starts no new operations; done() becomes true when the current ones have ended.
  void stop() { shared_.stopping = true; }
  bool done() const;
  std::string under_way() const;

 private:
  struct Machine {
    std::string host;
    MachineClock clock;
    std::uint64_t lives = 0;
    std::unique_ptr<Client> client;
  };

  Machine* find(const std::string& host);

  SimExecutor& world_;
  bus::SimNetwork& network_;
  Shared& shared_;
  std::vector<Machine> machines_;
};

}  // namespace gfs::sim
