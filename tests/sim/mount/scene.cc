#include "tests/sim/mount/scene.h"

#include "base/log.h"
#include "tests/sim/cluster/group_operator.h"
#include "tests/sim/cluster/hardware.h"
#include "tests/sim/keys/invitations.h"
#include "tests/sim/workload/client.h"

namespace gfs::sim::mounts {

Scene::Scene(SimExecutor& world_given, Plan plan_given)
    : world(world_given),
      plan(std::move(plan_given)),
      network(world, plan.seed * 31 + 17),
      cluster(world, network, plan) {
  network.set_faults(healthy_network(plan));
}

Task<> Scene::start(int chunkservers) {
  for (int i = 0; i < plan.masters; ++i) cluster.start_master(i);
  for (int i = 0; i < chunkservers; ++i) cluster.start_chunkserver(i);
  while (chunkservers == plan.chunkservers ? !cluster.whole() : cluster.registered() < chunkservers)
    co_await world.sleep(100ms);
  if (plan.masters > 1) {
    GroupOperator people(world, network, cluster, plan);
    co_await people.until_whole();
    co_await world.sleep(Duration::zero());  // it must not be destroyed while it delivers a reply
  }
  Random& random =
      client_process.emplace(world, network, "client", plan.seed + 5, client_settings(plan), cluster.admin_key())
          .random;
  co_await client().make_directory(kTop);
  for (int i = 0; plan.keys && i < kMounts; ++i) {
    const Invitation invitation{fmt::format("mount{}", i), bus::kClient, plan.limited_client && i > 0 ? kTop : ""};
    const bus::Token token = co_await invite(client(), random, invitation);
    mount_keys[i] = co_await redeem(network, world, random, invitation.name, token, key_pair(random), bus::kClient);
  }
}

void Scene::found(std::string_view checker, const std::string& what) {
  violations.push_back(fmt::format("{}: at {:.3f} s: {}", checker, to_seconds(world.now().time_since_epoch()), what));
}

void Scene::note(const std::string& who, const std::string& what) const {
  log::info("mount_simulation",
            {{"at", fmt::format("{:.4f}", to_seconds(world.now().time_since_epoch()))}, {"who", who}, {"what", what}});
}

Task<std::string> Scene::read_file(std::string path) {
  const std::shared_ptr<client::File> file = co_await client().open(in_cluster(path), client::Filesystem::Open::read);
  std::string content;
  while (true) {
    const Bytes piece = co_await file->next();
    if (piece.empty()) co_return content;
    content += piece.view();
  }
}

}  // namespace gfs::sim::mounts
