#include "tests/sim/site/daemon.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/encoding/crc32c.h"
#include "bus/listen_address.h"
#include "chunkserver/chunkserver.h"
#include "gossip/gossip_service.h"
#include "master/files/backup/backup_file.h"
#include "master/files/backup/restore.h"
#include "master/log/recovery/directory_files.h"
#include "tests/sim/cluster/clocks.h"
#include "tests/sim/cluster/hardware.h"
#include "tests/sim/keys/invitations.h"
#include "tests/sim/site/site.h"

namespace gfs::sim {

namespace {

constexpr Duration kRestartAfter = 3s, kStopTimeout = 30s;

std::uint64_t chunk_size_of(const Plan& plan) { return plan.full_disks ? kFullDisksChunkSize : kSiteChunkSize; }

}  // namespace

// Members are destroyed from the last to the first.
struct Daemon::Process {
  Process(Site& site, SimDisk& platter, const std::string& host, std::uint64_t seed)
      : node(site.world(), clock_of(site.plan(), host).up),
        random(seed),
        disk(platter.mount(node)),
        bus(site.network(), node, host),
        gossip(site.network(), node, host, gossip::bus_limits()) {}

  void use_key(bus::KeyFile file, KeyFiles& files) {
    keys.emplace(std::move(file), files);
    keys->secure(bus);
    keys->secure(gossip);
  }

  NodeExecutor node;
  Random random;
  std::optional<NodeKeys> keys;
  std::unique_ptr<Disk> disk, backup_disk;
  std::vector<std::unique_ptr<Disk>> added_disks;
  bus::SimBus bus;
  bus::SimBus gossip;
  Promise<Error> died;
  std::unique_ptr<master::Master> master;
  std::unique_ptr<chunkserver::ChunkServer> server;
  bool started = false, stopped = false;
  TaskGroup tasks;
};

Daemon::Daemon(Site& site, Machine& machine, bus::Role role, std::string name)
    : site_(site),
      machine_(machine),
      role_(role),
      name_(std::move(name)),
      random_(site.plan().seed * 1000003 + crc32c(name_)),
      disk_(site.world(), random_.next()) {
  disk_.set_faults(healthy_disk(site.plan()));
  if (Daemon* neighbour = is_master() ? machine.server : machine.master) disk_.share_device(neighbour->disk_);
  disk_.device().set_speed(site.plan().capacity.disk);
  if (!is_master() && site.choose_disks) {
    const std::vector<std::uint64_t> sizes = site.choose_disks();
    disk_.set_capacity(disk_sizes_.emplace_back(sizes.front()));
    for (std::size_t i = 1; i < sizes.size(); ++i) add_disk(sizes[i]);
  }
  if (!is_master() || !site.plan().guarantees) return;
  backup_disk_ = machine.master != nullptr ? machine.master->backup_disk_
                                           : std::make_shared<SimDisk>(site.world(), random_.next());
  backup_disk_->set_faults(healthy_disk(site.plan()));
}

Daemon::~Daemon() = default;

void Daemon::start(StartFlags flags) {
  enabled_ = true;
  exit_error_.reset();
  if (machine_.powered && !process_) launch(std::move(flags));
}

void Daemon::kill() {
  enabled_ = false;
  if (machine_.powered) end_process();
}

Task<> Daemon::stop() {
  enabled_ = false;
  if (up()) {
    site_.note("stop " + name_);
    Process& process = *process_;
    process.started = false;
    process.tasks.spawn(is_master() ? process.master->stop() : process.server->stop(),
                        [&process](const Result<>&) { process.stopped = true; });
    const Instant end = site_.now() + kStopTimeout;
    while (process_ && !process_->stopped && site_.now() < end) co_await site_.world().sleep(10ms);
  }
  kill();
}

void Daemon::crash() {
  if (!machine_.powered || !process_) return;
  end_process();
  restart_after(random_.jitter(kRestartAfter));
}

void Daemon::stall(Duration time) {
  if (!up()) return;
  site_.disturb("stall " + name_);
  process_->node.pause();
  site_.network().pause(host());
  site_.world().after(time, [this, changes = changes_] {
    if (changes != changes_) return;
    site_.network().resume(host());
    process_->node.resume();
  });
}

void Daemon::lose_power() {
  ++changes_;
  if (process_) process_->node.pause();
}

void Daemon::regain_power() {
  end_process();
  for (SimDisk* disk : disks()) disk->power_cut();
  if (backup_disk_) backup_disk_->power_cut();
  if (enabled_) restart_after(random_.jitter(1s));
}

void Daemon::add_disk(std::uint64_t size) {
  SimDisk& disk = added_disks_.emplace_back(site_.world(), random_.next());
  disk.set_faults(healthy_disk(site_.plan()));
  disk.set_capacity(disk_sizes_.emplace_back(size));
}

std::vector<SimDisk*> Daemon::disks() {
  std::vector<SimDisk*> all{&disk_};
  for (SimDisk& disk : added_disks_) all.push_back(&disk);
  return all;
}

Task<std::shared_ptr<const master::Backup>> Daemon::continuous_backup() {
  const std::unique_ptr<Disk> disk = backup_disk_->mount(site_.world());
  const Bytes file = co_await master::whole_file(*disk, master::kCurrentBackup);
  co_return master::verify_backup([file](std::uint64_t offset) -> Result<Bytes> { return file.slice(offset); });
}

bool Daemon::up() const { return machine_.powered && process_ && process_->started; }

bool Daemon::leads() const { return up() && is_master() && process_->master->leads(); }

bus::Address Daemon::address() const { return machine_.address(role_); }

std::string Daemon::host() const { return machine_.host(role_); }

void Daemon::launch(StartFlags flags) {
  site_.note("start " + name_);
  const bool once = flags.recover_alone || flags.restore;
  process_ = std::make_unique<Process>(site_, disk_, host(), random_.next());
  process_->tasks.spawn(run(std::move(flags)), [this, once, changes = ++changes_](Result<> result) {
    // Later, because the process may be delivering a message.
    site_.world().post([this, once, changes, error = std::move(result).error()] {
      if (changes == changes_) exited(error, !once);
    });
  });
}

// Ends only with an error.
Task<> Daemon::run(StartFlags flags) {
  if (token && !keys.own) co_await get_key();
  co_await (is_master() ? run_master(std::move(flags)) : run_chunkserver());
}

Task<> Daemon::get_key() {
  if (!keys.next) keys.next = key_pair(random_);
  keys.own = co_await redeem(site_.network(), process_->node, process_->random, host(), *token, *keys.next, role_);
  keys.next.reset();
}

Task<> Daemon::run_master(StartFlags flags) {
  Process& process = *process_;
  master::Settings settings;
  settings.listen.control = address();
  settings.gossip = co_await bus::gossip_at(address());
  settings.format = flags.format;
  settings.recover_alone = flags.recover_alone;
  settings.restore = flags.restore;
  settings.new_admin = flags.new_admin;
  if (!masters.empty()) settings.join = masters.front();
  if (token) settings.join = keys.own->masters.front().address;
  settings.chunk_size = chunk_size_of(site_.plan());
  settings.log_segment = std::min<std::uint64_t>(site_.plan().log_segment, 64 << 10);
  settings.log_reserve = site_.plan().log_reserve;
  settings.checkpoint_after = std::max<std::uint64_t>(site_.plan().checkpoint_after, 32 << 10);
  settings.repair_after = settings.repair_after_leaving = 10s;
  settings.mass_loss_pause = 15s;
  if (backup_disk_) process.backup_disk = backup_disk_->mount(process.node);
  settings.backup = {process.backup_disk.get(), "/backup"};
  if (site_.plan().features().contains("late_restore")) settings.collect_after = site_.plan().collect_after;
  if (site_.plan().features().contains("aging")) {
    settings.trash = site_.plan().faulty;
    settings.collect_after = settings.trash / 10;
    settings.checkpoint_after = settings.events_kept = settings.events_kept_for_cursors = 64 << 10;
  }
  if (site_.plan().matrix) {
    settings.collect_after = site_.plan().collect_after;
    settings.checkpoint_after = site_.plan().checkpoint_after;
    settings.events_kept = settings.events_kept_for_cursors = site_.plan().events_kept;
  }
  if (site_.plan().full_disks) {
    settings.collect_after = site_.plan().collect_after;
    settings.checkpoint_after = master::Settings().checkpoint_after;  // a checker follows the log
  }
  settings.fatal = [&process](const Error& error) { process.died.set(error); };
  if (site_.plan().keys) {
    if (flags.restore) {
      keys.own = co_await bus::KeyFile::parse(flags.restore->about.key);
      keys.own->masters = {{address(), keys.own->pair.key}};
      keys.own->version = bus::key_version(flags.restore->about.epoch + 1, 0);
    }
    if (flags.new_admin) create_admin_key(keys, random_);
    process.use_key(flags.format ? create_first_keys(keys, random_, settings) : *keys.own, keys);
    process.keys->configure(settings);
  }
  process.master = std::make_unique<master::Master>(process.node, process.random, process.bus, *process.disk,
                                                    std::move(settings), &process.gossip);
  Future<Error> died = process.died.future();
  co_await process.master->start();
  process.started = true;
  co_await fail(co_await std::move(died));
}

Task<> Daemon::run_chunkserver() {
  Process& process = *process_;
  chunkserver::Settings settings;
  settings.listen = co_await bus::listen_at(address());
  settings.gossip = co_await bus::gossip_at(address());
  settings.masters = masters;
  settings.name = name_;
  settings.rack = name_;
  settings.chunk_size = chunk_size_of(site_.plan());
  settings.journal_segment = site_.plan().full_disks ? settings.chunk_size : 2 << 20;
  if (site_.plan().only_restores_late()) settings.quarantine_time = site_.plan().quarantine_time;
  if (site_.plan().ages()) {
    settings.quarantine_time = site_.plan().faulty;
    settings.scrub_pass = 5 * settings.quarantine_time;
  }
  if (site_.plan().matrix) {
    settings.journal_segment = site_.plan().journal_segment;
    settings.scrub_pass = 30s;
  }
  if (keys.own) {
    for (const bus::Address& address : addresses_in(*keys.own)) {
      if (std::ranges::count(settings.masters, address) == 0) settings.masters.push_back(address);
    }
    process.use_key(*keys.own, keys);
    settings.keys = &process.keys->keyring();
    settings.keep_key = process.keys->keep();
  }
  std::vector<chunkserver::DataDisk> data{{"data", process.disk.get(), {}}};
  for (SimDisk& added : added_disks_) {
    Disk* disk = process.added_disks.emplace_back(added.mount(process.node)).get();
    data.push_back({fmt::format("disk{}", data.size() + 1), disk, {}});
  }
  process.server = std::make_unique<chunkserver::ChunkServer>(process.node, process.random, process.bus,
                                                              std::move(data), std::move(settings), &process.gossip);
  co_await process.server->start();
  process.started = true;
  co_await fail(co_await process.server->fatal());
}

void Daemon::exited(Error error, bool restart) {
  const std::string what = fmt::format("{} exits: {}", name_, error.text());
  site_.note(what);
  const bool has_key = !token || keys.own;
  if (restart && has_key && !impaired && (membership == Membership::member || membership == Membership::joining))
    site_.found("recovery", what);
  exit_error_ = std::move(error);
  end_process();
  enabled_ = enabled_ && restart;
  restart_after(kRestartAfter);
}

void Daemon::end_process() {
  ++changes_;
  if (!process_) return;
  // A process that keeps exiting must not extend the time that a put may take.
  if (serves() || leads()) site_.disturb("end of " + name_);
  process_.reset();
  site_.network().resume(host());  // it may have been stalled
}

void Daemon::restart_after(Duration wait) {
  site_.world().after(wait, [this, changes = changes_] {
    if (changes == changes_ && enabled_) launch({});
  });
}

}  // namespace gfs::sim
