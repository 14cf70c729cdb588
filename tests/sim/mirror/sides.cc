#include "tests/sim/mirror/sides.h"

#include <cstdlib>
#include <filesystem>

#include "base/check.h"
#include "client_cli/mirror/disk/mirror_disk.h"
#include "client_cli/transfer/target/disk_tree.h"
#include "client_cli/transfer/target/target.h"
#include "tests/sim/cluster/hardware.h"
#include "tests/sim/keys/invitations.h"
#include "tests/sim/workload/client.h"

namespace gfs::sim {

namespace {

class ObservedDisk final : public mirror::MirrorDisk {
 public:
  explicit ObservedDisk(const Side& side) : MirrorDisk(side.disk), side_(side) {}

  // This is the first step of each replacement.
  Result<> set_incomplete(const std::string& name, bool incomplete) override {
    side_.before_replacing();
    return MirrorDisk::set_incomplete(name, incomplete);
  }

 private:
  const Side& side_;
};

}  // namespace

Side::Side(SimExecutor& world_given, Plan plan_given, std::string top_given)
    : world(world_given),
      plan(std::move(plan_given)),
      top(std::move(top_given)),
      network(world, plan.seed * 31 + 17),
      cluster(world, network, plan) {
  network.set_faults(healthy_network(plan));
}

Side::~Side() {
  if (!disk.empty()) (void)transfer::DiskTree().discard(disk);
}

// The mirror syncs the whole file system, which takes no time in memory.
void Side::use_disk() {
  const std::string parent =
      std::filesystem::is_directory("/dev/shm") ? "/dev/shm" : std::filesystem::temp_directory_path();
  disk = parent + "/gfs-sim-XXXXXX";
  CHECK(::mkdtemp(disk.data()) != nullptr, "the simulator needs a temporary directory");
}

std::unique_ptr<transfer::Target> Side::target(Executor& executor, client::Filesystem* filesystem) const {
  if (disk.empty()) return transfer::cluster_target(*filesystem, top);
  auto tree = std::make_shared<ObservedDisk>(*this);
  (void)tree->identify();
  return transfer::disk_target(executor, std::move(tree));
}

Task<> Side::start() {
  if (!disk.empty()) co_return;
  for (int i = 0; i < plan.masters; ++i) cluster.start_master(i);
  for (int i = 0; i < plan.chunkservers; ++i) cluster.start_chunkserver(i);
  while (!cluster.whole()) co_await world.sleep(100ms);
  ClientProcess& process =
      admin_process.emplace(world, network, "admin", plan.seed + 5, client_settings(plan), cluster.admin_key());
  co_await admin().make_directory(top, true);
  // A leader that dies before its followers can vote would stop the group.
  const auto is_learner = [](const bus::ListMasters::Master& one) { return one.role == "learner"; };
  while (true) {
    const bus::ListMasters::Reply group = co_await admin().masters();
    if (std::ssize(group.masters) == plan.masters && std::ranges::none_of(group.masters, is_learner)) break;
    co_await world.sleep(200ms);
  }
  if (!plan.keys) co_return;
  const Invitation invitation{"mirror", bus::kClient, plan.limited_client ? top : ""};
  const bus::Token token = co_await invite(admin(), process.random, invitation);
  mirror_key =
      co_await redeem(network, world, process.random, kMirrorHost, token, key_pair(process.random), bus::kClient);
}

void Side::cut_link(bool cut) {
  for (int i = 0; i < plan.masters + plan.chunkservers; ++i) {
    const std::string host = i < plan.masters ? master_host(i) : fmt::format("cs{}", i - plan.masters);
    for (const auto& [from, to] : {std::pair(kMirrorHost, host), std::pair(host, kMirrorHost)})
      cut ? network.block(from, to) : network.unblock(from, to);
  }
}

MirrorProcess::MirrorProcess(Side& source, Side& target, std::uint64_t seed, mirror::Options options)
    : source_(source.world, source.network, kMirrorHost, seed, client_settings(source.plan), source.mirror_key),
      target_keys_(load_keyring(target.mirror_key)),
      target_bus_(target.network, source_.node, kMirrorHost),
      target_filesystem_(source_.node, source_.random, target_bus_,
                         with_keys(client_settings(target.plan), target_bus_, target_keys_)),
      target_(target.target(source_.node, &target_filesystem_)),
      mirror_(source_.filesystem, *target_, source_.random, std::move(options)) {
  tasks_.spawn(mirror_.run(), [this](Result<> ended) {
    exit_error_ = ended ? Error{Code::internal, "no error", {}} : std::move(ended).error();
  });
}

}  // namespace gfs::sim
