#include "tests/sim/faults/file_faults.h"

#include <fmt/format.h>

#include <iterator>
#include <map>
#include <vector>

#include "base/log.h"

namespace gfs::sim {

FileFaults::FileFaults(SimExecutor& world, Cluster& cluster, GroupOperator* people, const Plan& plan,
                       std::function<void()> on_loss)
    : world_(world),
      cluster_(cluster),
      people_(people),
      plan_(plan),
      on_loss_(std::move(on_loss)),
      random_(plan.seed + 0xf11efa17) {}

void FileFaults::start() {
  tasks_.spawn(strike_chunkserver());
  if (plan_.masters == kMastersMax) tasks_.spawn(strike_masters());
}

Task<> FileFaults::strike_chunkserver() {
  const int victim = plan_.victim;
  while (!calm_) {
    FileVersions versions;
    versions.record(cluster_.disk(victim));
    co_await wait(random_.jitter(plan_.between_faults));
    if (calm_ || !cluster_.registered(victim)) continue;
    damage_any_file(fmt::format("cs{}", victim), cluster_.disk(victim), versions);
    on_loss_();
    co_await wait_for_restart();
    if (!cluster_.chunkserver_up(victim)) continue;
    cluster_.kill_chunkserver(victim);
    cluster_.start_chunkserver(victim);
  }
}

Task<> FileFaults::strike_masters() {
  while (!calm_) {
    co_await wait(random_.jitter(plan_.between_faults));
    const int number = static_cast<int>(random_.below(kMastersMax));
    if (!calm_) co_await people_->while_others_are_intact(strike_master(number));
  }
}

Task<> FileFaults::strike_master(int number) {
  SimDisk& disk = cluster_.master_disk(number);
  FileVersions versions;
  versions.record(disk);
  co_await wait(random_.jitter(4s));
  if (calm_) co_return;
  cluster_.expect_bad_file(number);
  damage_any_file(master_host(number), disk, versions);
  co_await wait_for_restart();
  if (cluster_.master_up(number)) {
    cluster_.kill_master(number);
    cluster_.start_master(number);
  }
  while (!cluster_.master_ready(number)) co_await world_.sleep(200ms);
  co_await world_.sleep(2s);
  // An error that the master has not met yet could otherwise strike while another master is damaged.
  for (const std::string& path : disk.files()) disk.set_errors(path, {});
  co_await world_.sleep(2s);
  while (!cluster_.master_ready(number)) co_await world_.sleep(200ms);
}

// Chooses a directory first, because most files belong to chunks.
void FileFaults::damage_any_file(const std::string& host, SimDisk& disk, const FileVersions& versions) {
  std::map<std::string, std::vector<std::string>> directories;
  for (const std::string& path : disk.files()) directories[path.substr(0, path.find('/') + 1)].push_back(path);
  const auto directory = std::next(directories.begin(), static_cast<std::ptrdiff_t>(random_.below(directories.size())));
  const std::string& path = random_.pick(directory->second);
  const auto fault = static_cast<FileFault>(random_.below(kFileFaultNames.size()));
  if (const std::optional<std::string> what = versions.damage(disk, path, fault, random_))
    log::info("strike", {{"at", to_seconds(world_.now().time_since_epoch())}, {"host", host}, {"file", *what}});
}

// The longer time often lets the running daemon find the damage.
Task<> FileFaults::wait_for_restart() { return wait(random_.jitter(random_.chance(0.7) ? 3s : 45s)); }

Task<> FileFaults::wait(Duration time) {
  for (const Instant end = world_.now() + time; !calm_ && world_.now() < end;) co_await world_.sleep(100ms);
}

}  // namespace gfs::sim
