// Calls of a mount whose outcome depends on the state of the site: its chunkservers' versions, and its health.
#include "bus/messages/client/work.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "tests/sim_checkers/mount_fixture.h"

namespace gfs::sim::mounts {
namespace {

struct MountOnSite : MountFixture {
  static Plan open_site_with_trash() {
    Plan plan = site_plan();
    plan.keys = false;
    plan.trash = 72h;
    return plan;
  }
  MountOnSite() : MountFixture(open_site_with_trash()) {}

  Task<> create(std::string name, std::size_t size) {
    file = co_await calls().open(std::move(name), Access::create_new);
    co_await file->write(0, std::string(size, 'x'));
    co_await file->sync();
  }
  // The lost chunkserver seems to return with a version that has no punches.
  Task<> register_older_chunkserver() {
    bus::SimBus link(scene.network, world, "older");
    bus::Endpoint endpoint(world, scene.client_process->random, link, {.role = bus::kChunkserver, .program = "older"});
    endpoint.set_cluster(scene.client().cluster());
    const bus::ListServers::Reply listed = co_await scene.ask_master(bus::ListServers{});
    const auto lost = std::ranges::find(listed.servers, "lost", &bus::ServerInfo::state);
    if (lost == listed.servers.end()) co_await fail(Code::not_found, "no chunkserver is lost");
    bus::RegisterServer ask;
    ask.server = lost->server;
    ask.session.bytes[0] = 1;
    ask.control = ask.data = lost->address;
    (void)co_await endpoint.call(bus::Peer::at(master_address(scene.cluster.leader())), std::move(ask));
  }
  std::string summary() { return world.run(scene.client().diagnose(), 60s).value().summary; }
};

// The missing replica keeps the punch waiting, as an older member of its chunk would.
TEST_F(MountOnSite, APunchEndsIfAnOlderChunkserverRegistersMeanwhile) {
  ASSERT_TRUE(world.run(scene.client().set_directory_policy(in_cluster(""), {.minimum_for_writing = 3}), 60s));
  ASSERT_TRUE(world.run(create("image", 2 << 20), 60s));
  scene.cluster.kill_chunkserver(2);
  TaskGroup group;
  std::optional<Result<>> punched;
  group.spawn(file->punch(0, 1 << 20, false), [&punched](Result<> result) { punched = std::move(result); });
  world.run_for(1min);
  ASSERT_FALSE(punched);

  const Result<> registered = world.run(register_older_chunkserver(), 60s);
  ASSERT_TRUE(registered) << registered.error().text();
  world.run_for(2min);
  const Result<> result = punched.value_or(Result<>());
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().code, Code::unknown_kind);
}

TEST_F(MountOnSite, AHardLinkIntoADirectoryEndsItsSilence) {
  ASSERT_TRUE(world.run(scene.client().make_directory(in_cluster("new")), 60s));
  ASSERT_TRUE(world.run(scene.client().set_expected({in_cluster("new"), to_ms(1min)}), 60s));
  ASSERT_TRUE(world.run(create("staged", 10), 60s));
  ASSERT_TRUE(world.run(file->close(), 60s));
  world.run_for(2min);
  ASSERT_TRUE(summary().contains("has had no write"));
  ASSERT_TRUE(world.run(calls().link("staged", "new/file"), 60s));
  world.run_for(10s);
  EXPECT_FALSE(summary().contains("has had no write"));
}

TEST_F(MountOnSite, ADirectoryThatExpectsWritesGoesToTheTrash) {
  const InodeId gate = world.run(scene.client().make_directory(in_cluster("gate")), 60s).value().inode;
  ASSERT_TRUE(world.run(scene.client().set_expected({in_cluster("gate"), to_ms(1min)}), 60s));
  ASSERT_TRUE(world.run(calls().remove("gate", true), 60s));
  world.run_for(2min);
  ASSERT_TRUE(world.run(scene.client().restore_trash(gate, in_cluster("gate")), 60s));
  world.run_for(10s);
  EXPECT_TRUE(summary().contains("has had no write"));
}

}  // namespace
}  // namespace gfs::sim::mounts
