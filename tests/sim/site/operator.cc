#include "tests/sim/site/operator.h"

#include <fmt/format.h>

#include <algorithm>

#include "bus/messages/backup.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/operations/machine_removal.h"
#include "master/files/backup/backup_file.h"
#include "tests/sim/cluster/hardware.h"

namespace gfs::sim {

namespace {

using client::Filesystem;

constexpr std::size_t kMachines = 3;

bool is_member(const Daemon* daemon) { return daemon != nullptr && daemon->membership == Membership::member; }

// Returns an empty role if the group has no master at this address.
Task<std::string> role_at(Filesystem& filesystem, bus::Address address) {
  const bus::ListMasters::Reply group = co_await filesystem.masters();
  const auto found = std::ranges::find(group.masters, address, &bus::ListMasters::Master::address);
  co_return found == group.masters.end() ? std::string() : found->role;
}

Task<bus::ServerInfo> find_server(Filesystem& filesystem, std::string name) {
  const std::vector<bus::ServerInfo> servers = co_await filesystem.servers();
  const auto found = std::ranges::find(servers, name, &bus::ServerInfo::name);
  if (found == servers.end()) co_await fail(Code::not_found, "server ls does not show {}", name);
  co_return *found;
}

}  // namespace

Task<master::Backup> fetch_backup(Filesystem& filesystem, bool replaces_older) {
  client::Context& context = filesystem.parts().context;
  const auto ask = [&context](auto request) {
    return context.master.ask(request, "create a backup", context.deadline(), client::MasterClient::AnswerFrom::master);
  };
  bus::BeginBackup::Reply begun;
  while (!begun.ready) begun = co_await ask(bus::BeginBackup{begun.backup});
  std::string checkpoint;
  while (checkpoint.size() < begun.size)
    checkpoint += (co_await ask(bus::ReadBackup{begun.backup, checkpoint.size()})).payload.view();
  if (replaces_older) (void)co_await ask(bus::ReadBackup{begun.backup, begun.size});
  master::Backup backup;
  backup.about = {begun.cluster, begun.epoch, begun.index, begun.time_ms,
                  begun.program, begun.key,   begun.size,  begun.endorsements};
  backup.read = [checkpoint = std::move(checkpoint)](std::uint64_t offset) -> Result<Bytes> {
    return Bytes::of(checkpoint.substr(std::min<std::size_t>(offset, checkpoint.size())));
  };
  co_return backup;
}

Operator::Operator(Site& site_of, Users& users_of)
    : site(site_of), users(users_of), random(site_of.plan().seed + 0x09e7a703) {}

Duration Operator::patience() const { return allow_for(site.plan(), 3min, 600); }

Task<> Operator::set_up() {
  Daemon& first = site.install(site.add_machine(), bus::kMaster);
  first.start({.format = true});
  co_await wait_until("the first master starts", [&first] { return first.up(); });
  first.membership = Membership::member;
  admin_key_.masters = {{first.address(), {}}};
  if (first.keys.admin) admin_key_ = *first.keys.admin;
  co_await command("mkdir", [](Filesystem& filesystem) -> Task<> {
    (void)co_await filesystem.make_directory(kFilesDirectory, true);
  });
  users.add({"admin", kFilesDirectory, admin_key_});
  co_await add_user();
  co_await rebuild();
  co_await add_user();
}

Task<> Operator::command(std::string what, Command run) {
  return command_with(admin_key_, std::move(what), std::move(run));
}

Task<> Operator::command_with(bus::KeyFile key, std::string what, Command run) {
  site.note(what);
  for (const Instant end = site.now() + patience();;) {
    const auto client = start_client(site, kOperatorHost, random.next(), key, addresses_of(site.members(bus::kMaster)),
                                     allow_for(site.plan(), 10s, 40));
    const Result<> done = co_await client->run(run(client->filesystem)).outcome();
    if (done) break;
    site.note(fmt::format("{}: {}", what, done.error().text()));
    if (site.now() >= end) co_await fail(done.error().code, "`{}` keeps failing: {}", what, done.error().text());
    co_await pause(1s);
  }
  co_await pause(1ms);
}

Task<> Operator::wait_until(std::string what, std::function<bool()> done) {
  for (const Instant end = site.now() + patience(); !done(); co_await pause(50ms)) {
    if (site.now() >= end) co_await fail(Code::deadline, "the operator waits in vain until {}", what);
  }
}

Task<> Operator::pause(Duration time, int steps) { co_await site.world().sleep(allow_for(site.plan(), time, steps)); }

Task<> Operator::add_master(Machine& machine) {
  const std::vector<Daemon*> group = site.members(bus::kMaster);
  Daemon& master = site.install(machine, bus::kMaster);
  if (site.plan().keys) {
    Invitation invitation{master.name(), bus::kMaster};
    master.token = co_await create_token(std::move(invitation));
  } else {
    std::vector<Daemon*> running = group;
    std::erase_if(running, [](const Daemon* one) { return !one->up(); });
    master.masters = {random.pick(running.empty() ? group : running)->address()};
  }
  master.start();
  co_await command("master add " + master.name(), [&master](Filesystem& filesystem) -> Task<> {
    const std::string role = co_await role_at(filesystem, master.address());
    if (role != "follower" && role != "leader") co_await fail(Code::unavailable, "it does not vote");
  });
  master.membership = Membership::member;
}

Task<> Operator::remove_master(Daemon& master) {
  master.membership = Membership::leaving;
  co_await command("master remove " + master.name(), [&master](Filesystem& filesystem) -> Task<> {
    const std::string role = co_await role_at(filesystem, master.address());
    if (role == "leader") (void)co_await filesystem.transfer_lead("");
    if (!role.empty()) co_await filesystem.remove_master(master.address());
  });
  master.membership = Membership::removed;
}

Task<> Operator::transfer_lead(Daemon& master) {
  co_await command("master transfer " + master.name(), [&master](Filesystem& filesystem) -> Task<> {
    (void)co_await filesystem.transfer_lead(master.address());
  });
}

Task<> Operator::add_server(Machine& machine) {
  Daemon& server = site.install(machine, bus::kChunkserver);
  if (site.plan().keys) {
    Invitation invitation{server.name(), bus::kChunkserver};
    server.token = co_await create_token(std::move(invitation));
  } else {
    server.masters = addresses_of(site.members(bus::kMaster));
  }
  server.start();
  co_await wait_for_server(server);
  server.membership = Membership::member;
}

Task<> Operator::wait_for_server(Daemon& server) {
  co_await command("server info " + server.name(), [&server](Filesystem& filesystem) -> Task<> {
    const bus::ServerInfo info = co_await find_server(filesystem, server.name());
    if (info.state != "up" || !server.up()) co_await fail(Code::unavailable, "it is {}", info.state);
    server.id = info.server;
  });
}

Task<> Operator::decommission(Daemon& server) {
  server.membership = Membership::leaving;
  co_await command("server drain " + server.name(), [&server](Filesystem& filesystem) -> Task<> {
    bus::MarkServer ask{server.id, bus::ServerMark::drain, 0, {}};
    co_await filesystem.mark_server(ask);
  });
  co_await command("server ok-to-stop " + server.name(), [&server](Filesystem& filesystem) -> Task<> {
    std::vector<ServerId> servers{server.id};
    const bus::AskStop::Reply reply = co_await filesystem.ask_stop(std::move(servers));
    if (!reply.ok) co_await fail(Code::unavailable, "{}", reply.why);
  });
  co_await server.stop();
  co_await forget_server(server);
}

Task<> Operator::forget_server(Daemon& server) {
  server.membership = Membership::removed;
  co_await command("server forget " + server.name(), [this, &server](Filesystem& filesystem) -> Task<> {
    if (site.plan().keys) {
      auto revoked = co_await filesystem.revoke_keys(server.name()).outcome();
      if (!revoked && revoked.error().code != Code::not_found) (void)co_await std::move(revoked);
    }
    Result<> forgotten = co_await filesystem.forget_server(server.id).outcome();
    if (!forgotten && forgotten.error().code != Code::not_found) co_await std::move(forgotten);
  });
}

Task<bus::Token> Operator::create_token(Invitation invitation) {
  bus::Token token;
  co_await command("key invite " + invitation.name,
                   [&](Filesystem& filesystem) -> Task<> { token = co_await invite(filesystem, random, invitation); });
  co_return token;
}

Task<> Operator::add_user() {
  Account account{fmt::format("user{}", ++accounts_), kFilesDirectory, {}, random.chance(0.5)};
  if (!site.plan().keys) {
    for (const Daemon* master : site.members(bus::kMaster)) account.file.masters.push_back({master->address(), {}});
    users.add(std::move(account));
    co_return;
  }
  Invitation invitation{account.name, bus::kClient};
  if (random.chance(0.5)) {
    invitation.path = account.directory = kFilesDirectory + "/" + account.name;
    co_await command("mkdir " + account.directory, [&account](Filesystem& filesystem) -> Task<> {
      (void)co_await filesystem.make_directory(account.directory, true);
    });
  }
  const bus::Token token = co_await create_token(std::move(invitation));
  const bus::KeyPair pair = key_pair(random);
  co_await command("join " + account.name, [&](Filesystem&) -> Task<> {
    account.file = co_await redeem(site.network(), site.world(), random, kUserHost, token, pair, bus::kAnyClient);
  });
  users.add(std::move(account));
}

Task<std::shared_ptr<const master::Backup>> Operator::back_up() {
  auto backup = std::make_shared<master::Backup>();
  co_await command("backup", [this, &backup](Filesystem& filesystem) -> Task<> {
    *backup = co_await fetch_backup(filesystem, site.plan().ages());
  });
  co_return backup;
}

Task<> Operator::try_one_command(Machine& machine) {
  if (!site.plan().keys || site.plan().seed % 2 == 0 || !is_member(machine.master) || !is_member(machine.server))
    co_return;
  Daemon &master = *machine.master, &server = *machine.server;
  master.membership = server.membership = Membership::leaving;
  co_await command("machine remove " + server.name(), [&](Filesystem& filesystem) -> Task<> {
    client::MachineRemoval removal(filesystem, filesystem.executor(), {server.name()});
    Result<> done = co_await removal.remove().outcome();
    if (!done && done.error().code != Code::not_found) co_await std::move(done);
    const bus::ListKeys::Reply left = co_await filesystem.keys();
    for (const bus::KeyInfo& key : left.keys) {
      if (key.role != bus::kGuest && (key.name == master.name() || key.name == server.name()))
        site.found("keys", fmt::format("the key {} is valid after `machine remove`", key.name));
    }
  });
  master.membership = server.membership = Membership::removed;
}

Task<> Operator::remove_machine(Machine& machine) {
  co_await try_one_command(machine);
  if (is_member(machine.master)) co_await remove_master(*machine.master);
  if (is_member(machine.server)) co_await forget_server(*machine.server);
}

Task<> Operator::rebuild() {
  std::vector<Machine*> kept;
  for (Machine& machine : site.machines()) {
    if (machine.written_off) co_await remove_machine(machine);
    if (!machine.written_off) kept.push_back(&machine);
  }
  while (kept.size() < kMachines) kept.push_back(&site.add_machine());
  for (Machine* machine : kept) {
    if (is_member(machine->master) && !is_member(machine->server)) co_await add_server(*machine);
  }
  // The oldest machines are retired, so that key files get out of date.
  const auto first_kept = kept.end() - kMachines;
  for (auto one = first_kept; one != kept.end(); ++one) {
    if (!is_member((*one)->server)) co_await add_server(**one);
    if (!is_member((*one)->master)) co_await add_master(**one);
  }
  for (auto one = kept.begin(); one != first_kept; ++one) {
    Machine& machine = **one;
    co_await try_one_command(machine);
    if (is_member(machine.master)) co_await remove_master(*machine.master);
    if (machine.master != nullptr) co_await machine.master->stop();
    if (is_member(machine.server)) co_await decommission(*machine.server);
    machine.written_off = true;
    site.power_off(machine);
  }
}

Daemon& Operator::any_follower() {
  std::vector<Daemon*> masters = site.members(bus::kMaster);
  std::erase(masters, &site.leader());
  return *random.pick(masters);
}

}  // namespace gfs::sim
