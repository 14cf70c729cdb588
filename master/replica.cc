#include "master/replica.h"

#include <utility>

#include "base/log.h"
#include "master/cluster/masters/lost_group_check.h"
#include "master/files/backup/restore.h"
#include "master/migration/level_upgrade.h"

namespace gfs::master {

Replica::Replica(LogPart::Environment environment, const Settings& settings)
    : state(settings.chunk_size), log(environment, settings, state), cluster(log), files(cluster), health(log) {}

Replica::~Replica() { log.endpoint.stop(); }

Task<> Replica::open(std::function<Result<>()> listen, LogPart::OwnAddress address, RaftDriver::Callbacks callbacks) {
  co_await prepare_directory(std::move(listen), std::move(address));
  LogPart::Recovery recovery;
  recovery.check_group_is_lost = [this](MasterId self) {
    cluster.prepare_calls(log.identity.cluster);
    return check_group_is_lost(log.endpoint, state, self, log.trust.get());
  };
  recovery.on_new_epoch = [this] {  // the lost part of the log may have revoked some keys
    for (const std::string& key : describe_valid_keys(state)) log::warn("key_valid_after_restore", {{"key", key}});
  };
  co_await log.recover(std::move(callbacks), std::move(recovery));
}

Task<> Replica::prepare_directory(std::function<Result<>()> listen, LogPart::OwnAddress address) {
  const Settings& settings = log.settings;
  std::optional<Mending> mending = co_await load_mending(log.disk);
  bool fresh = settings.format || settings.restore;
  if (!mending && !settings.join.empty() && !fresh) fresh = !co_await kIdentityFile.exists(log.disk);
  // Checked before the lock leaves its file in a directory that is not ours, and again with the lock, because another
  // process may have formatted the directory meanwhile.
  if (fresh) {
    Task<> usable = settings.restore ? check_restorable(log.disk) : check_empty(log.disk);
    co_await std::move(usable);
    co_await listen();  // an address that cannot be used must not leave a formatted directory
  }
  log.lock = settings.lock;
  if (!log.lock) log.lock = co_await log.disk.lock("LOCK");
  if (fresh) {
    if (settings.restore) co_await clear_unfinished(log.disk);
    co_await check_empty(log.disk);
    if (settings.restore) co_return co_await files.restore_directory();
    if (settings.format) co_return co_await log.format();
    co_return co_await log.join(std::move(address));
  }
  mending = co_await load_mending(log.disk);  // another process may have completed it
  if (mending) {
    co_await listen();
    co_await log.mend(std::move(*mending), std::move(address));
  }
  co_await log.open_existing();
}

void Replica::start(bus::Address address, const bus::Address& bound) {
  log.serve(std::move(address));
  cluster.serve();
  files.serve();
  health.serve();
  // From the top down, because the group must not call other nodes before their keys are known.
  tasks_.spawn(conclude_upgrade(log.executor, log.disk, state, log.checkpointer));
  health.start(tasks_);
  files.start(tasks_);
  cluster.start(tasks_, bound);
  log.start(tasks_);
}

Task<> Replica::stop() {
  if (log.group) co_await log.group->stop();
  co_await files.flush();
  tasks_.cancel();
  co_await log.stop();
}

std::vector<bus::Event> Replica::note_applied() {
  std::vector<bus::Event> events = log.events.follow();
  files.note_applied(events);
  health.note_applied(events);
  return events;
}

}  // namespace gfs::master
