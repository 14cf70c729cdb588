// MachineRemoval: takes a machine out of the cluster: drains its chunkserver, removes its master from the group,
// revokes its keys and forgets the server.
//
// It keeps no record of its own. Each step starts from what the cluster says, and the machine can be found by its name
// until the last step, so a removal that was interrupted is finished by running it again.
//
// Lives on the client's loop, for one removal.
#pragma once

#include <functional>

#include "base/runtime/executor.h"
#include "bus/machines.h"
#include "client_cli/client/operations/invitations.h"

namespace gfs::client {

Task<std::vector<bus::Machine>> list_machines(Admin& admin);

// The machine that a key of a master or chunkserver, or an invitation for one, is named after. Empty: another key.
std::string machine_of_key(const bus::KeyInfo& key);

class MachineRemoval {
 public:
  struct Options {
    std::string name;
    bool force = false;    // even if too few servers, or too little space, are left for the replication goal
    bool give_up = false;  // even if the machine is down and has the only replica of some chunks
    std::function<void(const std::string&)> progress = [](const std::string&) {};
  };

  MachineRemoval(Admin& admin, Executor& executor, Options options)
      : admin_(admin), executor_(executor), options_(std::move(options)) {}

  // not_found · refused: the cluster would stop, or lose data or replicas · unavailable: a step makes no progress
  Task<> remove();
  // Also invites a successor with the same name and the same daemons. Fewer replicas are accepted until it is there.
  Task<bus::MachineToken> replace(MachineInvitation successor);

  // As it was found. It has neither daemon if only keys were left of it.
  const bus::Machine& machine() const { return machine_; }
  std::size_t revoked() const { return revoked_; }

 private:
  Task<> find();
  Task<> check_quorum();
  Task<> move_chunks(bool accept_fewer);
  Task<> drain(bus::AskStop::Reply left, bool accept_fewer);
  Task<> leave();
  Task<> leave_group();
  Task<> wait_for_last_replicas();
  Task<> mark_draining();
  Task<> forget_server();
  Task<bus::AskStop::Reply> chunks_left();
  bool owns(const bus::KeyInfo& key, const std::vector<bus::Machine>& all) const;

  Admin& admin_;
  Executor& executor_;
  const Options options_;
  bus::Machine machine_;
  std::vector<bus::KeyInfo> keys_;  // of this machine, before any successor was invited
  std::size_t revoked_ = 0;
  std::size_t other_servers_ = 0;  // that run
};

}  // namespace gfs::client
