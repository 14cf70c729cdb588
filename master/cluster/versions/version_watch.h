// VersionWatch: finds the programs that the leader refuses because they have another protocol number.
//
// The message of a refused program is not read, so it does not say which node has sent it. The leader therefore dials
// every known chunkserver and master that it does not hear, from the moment of its election. A chunkserver that refuses
// the call is in maintenance (servers/maintenance.h). All other programs are known only by their key and their host.
//
// This is soft state. It lives on the leader's loop.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/runtime/task_group.h"
#include "bus/endpoint.h"
#include "master/cluster/servers/server_table.h"
#include "master/log/consensus/raft_driver.h"
#include "master/state/state.h"

namespace gfs::master {

// A refused client or shadow, or a daemon that is not a member of the cluster yet.
struct RefusedProgram {
  std::string role;  // "client", "shadow", "chunkserver" or "master"
  std::string key;   // its name; empty in a cluster without keys
  std::string host;  // empty if it is not known
  OtherVersion version;

  // "the client cameras on 10.0.0.7"
  std::string name() const;
};

class VersionWatch {
 public:
  static constexpr std::size_t kProgramsMax = 64;

  // A chunkserver stays in maintenance for `restart_time` after its last refusal, which covers its upgrade.
  VersionWatch(const MasterState& state, ServerTable& servers, const RaftDriver& group, bus::Endpoint& endpoint,
               Duration restart_time);
  ~VersionWatch();
  VersionWatch(const VersionWatch&) = delete;
  VersionWatch& operator=(const VersionWatch&) = delete;

  // Runs until it is cancelled.
  Task<> run();

  // These report only programs that still run.
  std::optional<OtherVersion> of_server(ServerId server) const;
  std::optional<OtherVersion> of_master(MasterId master) const;
  std::vector<RefusedProgram> programs() const;
  bool any() const { return any_server() || any_master() || !programs().empty(); }

  // Asks every master and chunkserver for its version. Fails with conflict, and names the nodes, if any of them runs
  // another version than this master or does not answer. A refused shadow also counts.
  Task<> check_all_equal();

 private:
  Instant now() const { return endpoint_.executor().now(); }
  bool any_server() const;
  bool any_master() const;
  void dial_silent_nodes();
  void spawn_unless_dialling(const bus::Address& address, Task<> dial);
  Task<> dial_server(ServerId server, bus::Address address);
  Task<> dial_master(MasterId master, bus::Address address);
  void note_refused(const bus::OtherProtocol& refused);

  // Set once.
  const MasterState& state_;
  ServerTable& servers_;
  const RaftDriver& group_;
  bus::Endpoint& endpoint_;
  const Duration restart_time_;

  // State.
  std::map<MasterId, OtherVersion> masters_;
  std::vector<RefusedProgram> programs_;
  std::set<bus::Address> dialling_;
  TaskGroup dials_;
};

}  // namespace gfs::master
