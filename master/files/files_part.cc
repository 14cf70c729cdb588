#include "master/files/files_part.h"

#include "base/log.h"
#include "master/cluster/servers/probes/takeover_check.h"
#include "master/files/backup/epoch_confirmation.h"
#include "master/files/backup/restore.h"
#include "master/log/consensus/machine_name.h"
#include "master/log/recovery/epoch_adoption.h"

namespace gfs::master {

namespace {

Task<> prepare_finishing(const MasterState* state, Layout* layout, InodeId file, std::uint64_t size) {
  co_await layout->holes.prepare_quota(file, size);
  const InodeId frozen = state->names().inode(file) != nullptr ? state->names().directory_of(file) : file;
  co_await layout->freezer.wait_until_writable(frozen);
}

}  // namespace

FilesPart::FilesPart(ClusterPart& cluster) : log_(cluster.log), cluster_(cluster) {
  cluster.stale_view = [this] { return survivor_ ? survivor_->view() : nullptr; };
}

Task<> FilesPart::restore_directory() {
  const Backup& backup = *log_.settings.restore;
  MasterState& state = log_.state;
  // Ask the backup's servers whether another master is running. Connecting to them needs the cluster's keys.
  state = co_await load_backup(backup, log_.settings.chunk_size);
  cluster_.prepare_calls(backup.about.cluster);
  const TakeoverCheck check = co_await check_takeover(log_.endpoint, state, backup.about.epoch);
  if (!backup.master_is_off) co_await check.expect_majority();
  const std::uint64_t epoch = check.epoch;
  log_.identity = {backup.about.cluster, epoch, false};
  (void)co_await choose_epoch(state, log_.identity, std::nullopt);
  if (log_.trust) {  // before the identity, which makes the directory one that can be started
    log_.settings.keys->set_cluster(log_.identity.cluster);
    log_.trust->endorser.merge(backup.about.endorsements);
    co_await log_.trust->endorser.save();
  }
  log_.identity = co_await restore(log_.disk, log_.checkpoints, log_.store, backup, epoch);
  log::info("restored", {{"cluster", log_.identity.cluster},
                         {"epoch", epoch},
                         {"index", state.index()},
                         {"made_ms", state.index() > backup.about.index ? state.shown_time() : backup.about.time_ms}});
}

void FilesPart::serve() {
  const ShippingService::Settings for_shadows{.epoch = log_.identity.epoch, .shadows_max = log_.settings.shadows_max};
  shipping_.emplace(log_.store, log_.recent, *log_.entries, log_.checkpointer, log_.checkpoints, for_shadows);
  shipping_->watch(log_.group->raft());
  shipping_->serve(log_.endpoint);
  const LogEntries::Settings for_people{.epoch = log_.identity.epoch, .reads_max = 1};
  entries_for_people_.emplace(log_.executor, log_.disk, log_.store, log_.recent, for_people);
  log_service_.emplace(log_.disk, log_.store, log_.recent, *entries_for_people_);
  log_service_->serve(log_.endpoint);
  survivor_.emplace(log_.endpoint, log_.state, log_.recent, *log_.group, log_.settings.keys);
  if (log_.settings.backup.disk != nullptr) continuous_backup_.emplace(log_, cluster_.keys);
}

void FilesPart::start(TaskGroup& tasks) {
  tasks.spawn(survivor_->run());
  if (continuous_backup_) tasks.spawn(continuous_backup_->run());
}

void FilesPart::note_applied(const std::vector<bus::Event>& applied) {
  if (continuous_backup_) continuous_backup_->note(applied);
}

Task<> FilesPart::flush() {
  if (continuous_backup_) co_await continuous_backup_->flush();
}

FilesPart::Leader::Leader(LogPart::Leader& log, ClusterPart::Leader& cluster)
    : log_(log.part),
      cluster_(cluster),
      settings_(log_.settings),
      state_(log_.state),
      servers_(cluster.part.servers),
      endpoint_(log_.endpoint),
      executor_(log_.executor),
      journal_(log.journal),
      layout_(cluster.layout),
      files(state_, journal_, {settings_.replicas, to_ms(settings_.trash)}),
      trees(state_, cluster.census),
      retention(
          executor_, state_, journal_, [this] { return cluster_.collector.held_back(); }, settings_.let_go_every),
      open_inodes(executor_),
      versions(state_, journal_, executor_),
      restore_pause(executor_, state_,
                    [this] {
                      const ClusterSpace space = admin.space();
                      return space.few_fit || space.nearly_full + space.full > 0;
                    }),
      expiry(
          executor_, state_, journal_, open_inodes, cluster.barrier, cluster.layout.holes, restore_pause,
          [this] { return cluster_.collector.held_back(); }, to_ms(settings_.trash)),
      trash(state_, journal_, expiry, [this] { return cluster_.collector.held_back(); },
            {settings_.trash_items, to_ms(settings_.trash)}),
      policies(state_, journal_, {settings_.replicas, settings_.minimum_for_writing, to_ms(settings_.trash)}),
      snapshots(state_, journal_, layout_, expiry, executor_, settings_.snapshot_step),
      scheduler(state_, journal_, snapshots, layout_.writers, executor_),
      written(state_, journal_, servers_, cluster.syncer, cluster.layout.holes),
      objects(state_, journal_, layout_, cluster.open_packs, executor_, {settings_.replicas, to_ms(settings_.trash)}),
      shares(state_, journal_, layout_, executor_),
      gateways(executor_),
      subtree_leases(state_, *log_.group, open_inodes, endpoint_),
      mounts(state_, journal_, servers_, cluster.outlook, layout_, cluster.layouts, cluster.open_packs, open_inodes,
             versions.holds(), subtree_leases, executor_, {settings_.replicas, to_ms(settings_.trash)}),
      operations(state_, journal_, servers_, layout_.placer, cluster.repair, cluster.balance, cluster.decisions,
                 cluster.census, cluster.outlook),
      admin(state_, servers_, log_.store, cluster.census, layout_.activator, log_.checkpointer, cluster.collector,
            log_.reserve, cluster.repair, cluster.outlook,
            {settings_.replicas, settings_.lease, settings_.trash_items, settings_.minimum_for_writing}),
      live(executor_, log_.random, log_.events, [this] { return describe_leader(); }),
      live_sizes(state_, servers_, layout_, live, endpoint_),
      events(state_, journal_, log_.events, live, {}),
      groups(state_, journal_, cluster.syncer, executor_,
             {to_ms(settings_.trash), [this] { return cluster_.collector.held_back(); }, open_inodes, cluster.barrier}),
      backups(state_, journal_, log_.checkpointer, log_.checkpoints, settings_.keys, cluster.part.keys),
      replica_search(state_, journal_, servers_, layout_.restores, cluster.collector, endpoint_),
      journal_marker(state_, servers_, layout_.copies, endpoint_),
      overwrite_stamper(state_, servers_, layout_, backups, endpoint_),
      orphans(state_, servers_, settings_.orphans_kept) {
  if (log_.trust) backups.add_endorsements([this] { return log_.trust->endorser.texts(); });
  trash.give_way([this](std::uint64_t expected) { return admin.space(expected); }, log.memory);
  connect_cluster();
  connect_admin(log.memory);
}

void FilesPart::Leader::connect_cluster() {
  cluster_.on_presence = [this](bus::Event event) { events.notice(std::move(event)); };
  cluster_.registrar.on_report([this](const bus::ReportChunks& page) {
    log_.group->note_heard(page.server);
    replica_search.compare(page);
  });
  cluster_.registrar.on_damage(
      [this](ServerId server, ChunkHandle handle) { events.notice_of_chunk("chunk.replica_corrupt", handle, server); });
  cluster_.repair.on_redundancy([this](ChunkHandle handle, bool whole) {
    events.notice_of_chunk(whole ? "chunk.whole" : "chunk.under_replicated", handle);
  });
  cluster_.open_packs.pause_while([this] { return backups.is_being_written(); });
  files.before_finishing(
      [this](InodeId file, std::uint64_t size) { return prepare_finishing(&state_, &layout_, file, size); });
  policies.on_replicas_changed([this](InodeId file) {
    cluster_.compactor.note_replicas(file);
    cluster_.shared_goals.note_replicas_changed();
  });
  operations.check_masters([this](const std::set<std::string>& hosts) { return cluster_.masters.needs(hosts); });
  operations.watch_versions(cluster_.version_watch);
}

void FilesPart::Leader::connect_admin(const MemoryGuard& memory) {
  cluster_.on_own_address = [this](const std::string& host, bus::Address address) {
    admin.set_host(host);
    admin.set_address(std::move(address));
  };
  admin.watch_schedules([this] { return scheduler.failing(); });
  admin.watch_deletions([this] { return expiry.warnings(); });
  admin.watch_disk(log_.disk_watch);
  admin.watch_directories(cluster_.part.faults);
  admin.watch_versions(cluster_.version_watch);
  admin.show_group(*log_.group);
  admin.watch_memory(memory);
}

void FilesPart::Leader::serve() {
  state_.on_attach([this](InodeId directory, InodeId inode) {
    layout_.freezer.note_opened(directory, inode);
    expiry.note_attached(directory, inode);
  });
  state_.watch(&subtree_leases);
  if (cluster_.members) admin.set_members(*cluster_.members);
  files.serve(endpoint_);
  trees.serve(endpoint_);
  trash.serve(endpoint_);
  policies.serve(endpoint_);
  expiry.serve(endpoint_);
  snapshots.serve(endpoint_);
  scheduler.serve(endpoint_);
  written.serve(endpoint_);
  versions.serve(endpoint_);
  objects.serve(endpoint_);
  shares.serve(endpoint_);
  gateways.serve(endpoint_);
  mounts.serve(endpoint_);
  admin.serve(endpoint_);
  operations.serve(endpoint_);
  events.serve(endpoint_);
  groups.serve(endpoint_);
  backups.serve(endpoint_);
  orphans.serve(endpoint_);
  subtree_leases.start();
}

void FilesPart::Leader::start(TaskGroup& tasks) {
  tasks.spawn(trash.run());
  tasks.spawn(retention.run());
  tasks.spawn(expiry.run());
  tasks.spawn(restore_pause.run(&endpoint_, &servers_));
  tasks.spawn(groups.remover().run());
  tasks.spawn(versions.run());
  tasks.spawn(replica_search.run());
  tasks.spawn(overwrite_stamper.take_over(log_.events));
  tasks.spawn(confirm_epoch(&state_, &journal_, &layout_, &executor_,
                            RestoredSizes(state_, journal_, layout_.restores, cluster_.syncer, executor_)));
  tasks.spawn(snapshots.run());
  tasks.spawn(scheduler.run());
  tasks.spawn(mounts.sessions.run());
  tasks.spawn(events.run());
  tasks.spawn(live_sizes.run());
}

void FilesPart::Leader::stop() {
  state_.on_attach({});
  state_.watch(nullptr);
}

void FilesPart::Leader::note_applied(const std::vector<bus::Event>& applied) {
  events.note(applied);
  live_sizes.note(applied);
  expiry.note(applied);
  journal_marker.note(applied);
  overwrite_stamper.note(applied);
  groups.note_applied();
}

bus::Event FilesPart::Leader::describe_leader() const {
  bus::MasterInfo self;
  self.id = log_.group->raft().self();
  self.address = log_.group->address_of(self.id);
  const auto logged = std::ranges::find(state_.masters(), self.id, &bus::MasterInfo::id);
  bus::Event event;
  event.machine = machine_name(state_, logged == state_.masters().end() ? self : *logged);
  event.address = self.address;
  return event;
}

}  // namespace gfs::master
