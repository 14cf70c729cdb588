// Operator: the person who runs the site. This class has the steps that the procedures in site/procedures are made of.
//
// Each command is a new client process with the first admin key. The operator repeats a command that fails, and a step
// fails only when the operator's patience has run out.
//
// One thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/keys/invitations.h"
#include "tests/sim/site/site.h"
#include "tests/sim/site/users.h"

namespace gfs::sim {

// The directory of all files. Restricted keys get a directory in it.
inline const std::string kFilesDirectory = "/files";

class Operator {
 public:
  using Command = std::function<Task<>(client::Filesystem&)>;

  Operator(Site& site_of, Users& users_of);

  // Creates the cluster on three machines, and its first users.
  Task<> set_up();

  // Runs the command until it succeeds. `what` describes it in the error.
  Task<> command(std::string what, Command run);
  // The same with another key.
  Task<> command_with(bus::KeyFile key, std::string what, Command run);
  Task<> wait_until(std::string what, std::function<bool()> done);
  // Waits for `time` plus `steps` syncs and round trips.
  Task<> pause(Duration time, int steps = 0);

  Task<> add_master(Machine& machine);
  // Removes the master from the group, and leaves its process alone.
  Task<> remove_master(Daemon& master);
  Task<> transfer_lead(Daemon& master);
  Task<> add_server(Machine& machine);
  // Drains, stops and forgets the chunkserver.
  Task<> decommission(Daemon& server);
  // Revokes the key of a chunkserver that is down, and forgets it.
  Task<> forget_server(Daemon& server);
  Task<> wait_for_server(Daemon& server);
  Task<bus::Token> create_token(Invitation invitation);
  Task<> add_user();
  Task<std::shared_ptr<const master::Backup>> back_up();

  // Removes the machines that were written off, and adds or retires daemons until three machines run both.
  Task<> rebuild();

  // Returns a master that does not lead.
  Daemon& any_follower();
  Daemon& any_member(bus::Role role) { return *random.pick(site.members(role)); }
  const bus::KeyFile& admin_key() const { return admin_key_; }
  Duration patience() const;

  Site& site;
  Users& users;
  Random random;

 private:
  Task<> remove_machine(Machine& machine);
  // With keys, half of the operators take a whole machine out with `gfs-cli machine remove`.
  Task<> try_one_command(Machine& machine);

  bus::KeyFile admin_key_;
  int accounts_ = 0;
};

// `replaces_older`: the master may then free what only older backups need.
Task<master::Backup> fetch_backup(client::Filesystem& filesystem, bool replaces_older);

}  // namespace gfs::sim
