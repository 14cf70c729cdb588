// The procedures of docs/operations/recovery.md that give up masters, and the mistakes that go with them.
#include <fmt/format.h>

#include "base/probe.h"
#include "tests/sim/cluster/hardware.h"
#include "tests/sim/site/inspections.h"
#include "tests/sim/site/procedures/catalog.h"

namespace gfs::sim {

namespace {

using client::Filesystem;

// Starts the master with one-time flags, and returns whether it came up.
Task<bool> start_once(Operator& op, Daemon& master, StartFlags flags) {
  master.start(std::move(flags));
  co_await op.wait_until("the master starts or exits", [&master] { return master.up() || master.exit_error(); });
  co_return master.up();
}

// Repeats a restore or --recover-alone until it is accepted. The first attempt may be interrupted by a power failure.
Task<> begin_epoch(Operator& op, Daemon& master, StartFlags flags) {
  master.membership = Membership::member;
  master.impaired = true;
  if (op.random.chance(0.3)) {
    co_await op.pause(5s, 10);
    master.start(flags);
    co_await op.pause(op.random.jitter(4ms) * op.random.below(10), static_cast<int>(op.random.below(12)));
    PROBE("a restore or --recover-alone was interrupted");
    master.kill();
    master.disk().power_cut();
    if (master.disk().read_now("identity")) flags.restore.reset();
  }
  for (const Instant end = op.site.now() + op.patience(); !co_await start_once(op, master, flags);) {
    if (op.site.now() >= end)
      co_await fail(Code::refused, "the master does not start: {}", master.exit_error()->text());
    co_await op.pause(2s);
  }
  master.impaired = false;
}

// A mistake: the superseded masters are started again, together with the chunkservers on their machines.
Task<> bring_back(Operator& op, std::vector<Daemon*> lost) {
  Site& site = op.site;
  const std::string marker = fmt::format("/epoch{}", to_ms(site.now().time_since_epoch()));
  co_await op.command("mkdir " + marker, [&marker](Filesystem& filesystem) -> Task<> {
    (void)co_await filesystem.make_directory(marker, true);
  });
  // Machines that reach no witness of the new epoch cannot know that they are superseded.
  const bool isolated = !lost.front()->machine().powered && op.random.chance(0.3);
  if (isolated) {
    std::vector<std::string> others{kUserHost, kOperatorHost};
    for (const Machine& machine : site.machines()) {
      if (machine.powered) std::ranges::copy(machine.hosts(), std::back_inserter(others));
    }
    for (Daemon* master : lost) site.cut(master->machine().hosts(), others);
  }
  for (Daemon* master : lost) {
    site.power_on(master->machine());
    master->start();
  }
  if (isolated) {
    co_await op.pause(15s, 40);
    site.heal();
    const Duration detection = allow_for(site.plan(), 8s, 20);
    op.users.expect_split_brain(site.now() + detection);
    co_await op.pause(detection);
  }
  co_await check_superseded(op, lost, marker, site.now() + allow_for(site.plan(), 15s, 60));
  for (Daemon* master : lost) {
    master->kill();
    // A chunkserver that has not been replaced yet is working again, and may hold the newest version of a chunk.
    Machine& machine = master->machine();
    if (machine.server->membership == Membership::member) machine.written_off = false;
    if (machine.written_off) site.power_off(machine);
  }
}

// The master is lost, alone or with its machine.
void lose(Site& site, Daemon& master, bool with_machine) {
  master.membership = Membership::superseded;
  if (!with_machine) return master.kill();
  master.machine().written_off = true;
  site.power_off(master.machine());
}

Task<> recover_alone(Operator& op) {
  Site& site = op.site;
  std::vector<Daemon*> lost = site.members(bus::kMaster);
  op.random.shuffle(lost);
  Daemon& survivor = *lost.back();
  lost.pop_back();
  const bool with_machines = op.random.chance(0.6);
  for (Daemon* master : lost) lose(site, *master, with_machines);
  // The latest changes may not have reached the survivor.
  op.users.ledger().allow_loss(site.now() - allow_for(site.plan(), 1s, 4),
                               site.now() + allow_for(site.plan(), 200ms, 1));
  survivor.impaired = true;
  co_await op.pause(op.random.jitter(10s));
  co_await survivor.stop();
  survivor.token.reset();
  survivor.masters.clear();
  co_await begin_epoch(op, survivor, {.recover_alone = true});
  if (!with_machines) {
    for (Daemon* server : site.members(bus::kChunkserver)) co_await op.wait_for_server(*server);
  }
  // Without keys, the replaced chunkservers would return as new servers.
  if (with_machines && site.plan().keys && op.random.chance(0.5)) co_await op.rebuild();
  if (op.random.chance(0.8)) co_await bring_back(op, lost);
}

// A put that begins before the backup, writes after it, and tries to finish after the restore.
class LongPut {
 public:
  explicit LongPut(Operator& op)
      : op_(op),
        number_(op.random.next()),
        path_(fmt::format("{}/long{}", kFilesDirectory, number_)),
        client_(start_client(op.site, kUserHost, op.random.next(), op.admin_key(),
                             addresses_of(op.site.members(bus::kMaster)), put_bound(op.site.plan()))) {}

  Task<> begin() { file_ = co_await client_->run(client_->filesystem.begin_file(path_)); }
  // The read makes the client send the bytes that it would otherwise hold for an open pack.
  Task<> write() {
    co_await client_->run(file_->write(0, file_content(number_)));
    (void)co_await client_->run(file_->read(0, 1));
  }
  // It may fail, but if it succeeds the file must be intact.
  Task<> finish() {
    const auto finished = co_await client_->run(client_->filesystem.finish_file(file_, path_, {})).outcome();
    if (finished) op_.users.ledger().add({path_, number_, op_.site.now()});
    co_await op_.pause(1ms);
  }

 private:
  Operator& op_;
  const std::uint64_t number_;
  const std::string path_;
  const std::unique_ptr<ClientProcess> client_;
  std::shared_ptr<client::File> file_;
};

// All masters are lost, and a backup is restored at an old or a new address.
Task<> restore_backup(Operator& op) {
  Site& site = op.site;
  LongPut long_put(op);
  co_await long_put.begin();
  const Instant begun = site.now();
  StartFlags flags;
  flags.restore = co_await op.back_up();
  co_await long_put.write();
  co_await op.pause(op.random.jitter(10s));
  std::vector<Daemon*> lost = site.members(bus::kMaster);
  op.random.shuffle(lost);
  for (Daemon* master : lost) lose(site, *master, false);
  op.users.ledger().allow_loss(begun, site.now() + allow_for(site.plan(), 200ms, 1));
  const bool same_address = op.random.chance(0.5);
  Daemon& restored = site.install(same_address ? lost.back()->machine() : site.add_machine(), bus::kMaster);
  if (same_address) lost.pop_back();
  co_await begin_epoch(op, restored, std::move(flags));
  for (Daemon* server : site.members(bus::kChunkserver)) {
    if (!site.plan().keys) server->masters = {restored.address()};
    co_await op.wait_for_server(*server);
  }
  co_await long_put.finish();
  if (op.random.chance(0.8)) co_await bring_back(op, lost);
}

// A mistake: --recover-alone is used although the other masters are running.
Task<> recover_beside_group(Operator& op) {
  Daemon& master = op.any_member(bus::kMaster);
  co_await master.stop();
  co_await op.pause(op.random.jitter(2s) * op.random.below(5));
  const std::optional<bus::Token> token = std::exchange(master.token, {});
  const std::vector<bus::Address> join = std::exchange(master.masters, {});
  if (co_await start_once(op, master, {.recover_alone = true}))
    co_return op.site.found("cluster", master.name() + " accepts --recover-alone beside a living group");
  master.token = token;
  master.masters = join;
  master.start();
}

Task<SimPlatter::Image> take_image(Operator& op, Daemon& master) {
  co_await master.stop();
  SimPlatter::Image image = master.disk().image();
  master.start();
  co_await check_whole(op);
  co_return image;
}

void write_back(Site& site, Daemon& master, const SimPlatter::Image& image) {
  master.kill();
  site.note("restore the disk image of " + master.name());
  master.impaired = true;
  master.disk().restore(image);
  master.start();
}

Task<> store_files(Operator& op) {
  for (int i = 0; i < 3; ++i) co_await op.users.put(*op.users.valid_accounts().front());
  co_await op.pause(3s, 4);  // heartbeats carry the log position to the chunkservers
}

// A mistake: the disk of a master is restored from an image, while the other masters run.
Task<> restore_image(Operator& op) {
  Daemon& master = op.any_member(bus::kMaster);
  const SimPlatter::Image image = co_await take_image(op, master);
  co_await store_files(op);
  write_back(op.site, master, image);
  co_await check_whole(op);
  master.impaired = false;
}

// The same mistake while another master is behind and the third is down. The two form a majority that lacks changes.
Task<> restore_image_into_majority(Operator& op) {
  std::vector<Daemon*> masters = op.site.members(bus::kMaster);
  op.random.shuffle(masters);
  Daemon &restored = *masters[0], &behind = *masters[1], &complete = *masters[2];
  const SimPlatter::Image image = co_await take_image(op, restored);
  co_await behind.stop();
  co_await store_files(op);
  complete.kill();
  write_back(op.site, restored, image);
  behind.impaired = true;
  behind.start();
  co_await op.pause(20s, 60);
  complete.start();
  co_await check_files(op, false);
  co_await check_whole(op);
  restored.impaired = behind.impaired = false;
}

Task<> create_backup(Operator& op) { (void)co_await op.back_up(); }

}  // namespace

std::vector<Procedure> recovery_procedures() {
  return {{"backup", create_backup, true},  {"restore", restore_backup},
          {"recover_alone", recover_alone}, {"recover_beside_group", recover_beside_group},
          {"disk_image", restore_image},    {"disk_image_majority", restore_image_into_majority}};
}

}  // namespace gfs::sim
