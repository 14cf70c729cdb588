// Procedures that add, remove, replace, restart and move masters, chunkservers and whole machines.
#include "tests/sim/site/inspections.h"
#include "tests/sim/site/procedures/catalog.h"

namespace gfs::sim {

namespace {

Task<> restart_all(Operator& op) {
  for (Daemon* master : op.site.members(bus::kMaster)) {
    for (Daemon* daemon : master->machine().daemons()) {
      co_await daemon->stop();
      co_await op.pause(op.random.jitter(2s));
      daemon->start();
    }
    co_await check_whole(op);
  }
}

Task<> transfer_leadership(Operator& op) { return op.transfer_lead(op.any_follower()); }

// The master gets an empty directory at the same address, and then leads.
Task<> replace_master(Operator& op) {
  Daemon& old = op.any_member(bus::kMaster);
  if (op.random.chance(0.5)) old.kill();  // its disk has failed
  co_await op.remove_master(old);
  co_await old.stop();
  co_await op.wait_until("the machine has power", [&old] { return old.machine().powered; });
  co_await op.add_master(old.machine());
  co_await op.transfer_lead(*old.machine().master);
}

Task<> replace_server_disk(Operator& op) {
  Daemon& old = op.any_member(bus::kChunkserver);
  co_await old.stop();
  co_await op.forget_server(old);
  co_await op.wait_until("the machine has power", [&old] { return old.machine().powered; });
  co_await op.add_server(old.machine());
}

// A fourth machine joins, and the oldest is retired. Then each master leads, so that outdated state shows.
Task<> renew_machine(Operator& op) {
  op.site.add_machine();
  co_await op.rebuild();
  for (Daemon* master : op.site.members(bus::kMaster)) {
    co_await op.transfer_lead(*master);
    co_await check_whole(op);
  }
}

// A new master joins and leads while another master is down, which then has never heard of its leader.
Task<> add_master_during_outage(Operator& op) {
  Machine& absent = op.any_member(bus::kMaster).machine();
  op.site.power_off(absent);
  Machine& added = op.site.add_machine();
  co_await op.add_master(added);
  co_await op.transfer_lead(*added.master);
  op.site.power_on(absent);
  co_await check_whole(op);
}

// A machine dies and is replaced. By mistake, the old machine may be powered on again.
Task<> replace_dead_machine(Operator& op) {
  Machine& dead = op.any_member(bus::kMaster).machine();
  dead.written_off = true;
  op.site.power_off(dead);
  co_await op.pause(op.random.jitter(20s));
  co_await op.rebuild();
  if (op.random.chance(0.3)) co_return;
  // At first it reaches no other machine, and so does not learn of its removal.
  for (const Machine& other : op.site.machines()) {
    if (&other != &dead) op.site.cut(dead.hosts(), other.hosts());
  }
  if (!op.site.plan().keys) dead.server->kill();  // without keys, it would return as a new server
  op.site.power_on(dead);
  co_await op.pause(5s, 20);
  if (op.site.plan().keys) co_await check_not_trusted(op, *dead.master);
  op.site.heal();
  co_await op.pause(20s, 20);
  co_await check_whole(op);
  op.site.power_off(dead);
}

// Restarts the daemons of these machines at new addresses, each with the address of another master.
Task<> move_machines(Operator& op, std::vector<Daemon*> masters) {
  for (Daemon* master : masters) op.site.power_off(master->machine());
  for (Daemon* master : masters) op.site.renumber(master->machine());
  const std::vector<bus::Address> all = addresses_of(op.site.members(bus::kMaster));
  for (Daemon* master : masters) {
    std::vector<bus::Address> others = all;
    std::erase(others, master->address());
    master->token.reset();
    master->masters = {op.random.pick(others)};
    master->machine().server->masters = all;
    co_await op.pause(op.random.jitter(4s));
    op.site.power_on(master->machine());
  }
}

Task<> move_one_machine(Operator& op) { return move_machines(op, {&op.any_member(bus::kMaster)}); }

Task<> move_all_machines(Operator& op) { return move_machines(op, op.site.members(bus::kMaster)); }

}  // namespace

std::vector<Procedure> machine_procedures() {
  return {{"rolling_restart", restart_all, true},
          {"transfer", transfer_leadership, true},
          {"replace_master", replace_master, true},
          {"replace_server_disk", replace_server_disk, true},
          {"renew_machine", renew_machine, true},
          {"add_master_during_outage", add_master_during_outage},
          {"replace_dead_machine", replace_dead_machine, true},
          {"new_address", move_one_machine},
          {"all_new_addresses", move_all_machines}};
}

}  // namespace gfs::sim
