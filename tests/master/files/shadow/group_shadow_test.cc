// A shadow of a Raft group switches masters when its master is down, partitioned or lagging. It keeps its copy, and
// never has an uncommitted entry.
#include <array>

#include "bus/messages/client/masters.h"
#include "master/files/shadow/shadow.h"
#include "tests/master/master_fixture.h"

namespace gfs::master {
namespace {

class GroupShadowTest : public testing::Test {
 protected:
  struct Node {
    Node(World& world, int number)
        : host("m" + std::to_string(number)), address("sim://" + host), platter(world.clock, 100 + number) {}
    std::string host;
    bus::Address address;
    SimDisk platter;
    std::unique_ptr<Disk> disk;
    std::optional<bus::SimBus> bus;
    std::unique_ptr<Master> master;
  };

  GroupShadowTest() {
    client.emplace(world.clock, world.random, client_bus,
                   bus::Endpoint::Options{.role = bus::kClient, .program = "test", .seeks = true});
  }
  ~GroupShadowTest() override {
    client->stop();
    shadow.reset();
    for (Node& node : nodes) kill(node);
  }

  void start(Node& node, Settings settings = {}) {
    settings.listen.control = node.address;
    settings.checkpoint_after = 20000;
    settings.log_segment = 8192;
    node.disk = node.platter.mount(world.clock);
    node.bus.emplace(world.network, world.clock, node.host);
    node.master = std::make_unique<Master>(world.clock, world.random, *node.bus, *node.disk, std::move(settings));
    const Result<> started = world.clock.run(node.master->start());
    ASSERT_TRUE(started) << started.error().text();
  }
  void kill(Node& node) {
    node.master.reset();
    node.bus.reset();
    node.disk.reset();
  }
  void make_group() {
    Settings first, later;
    first.format = true;
    later.join = nodes[0].address;
    start(nodes[0], first);
    client->set_cluster(call(nodes[0], bus::Hello{"test"}).value().cluster);
    start(nodes[1], later);
    ASSERT_TRUE(wait([&] { return voters() == 2; }));
    start(nodes[2], later);
    ASSERT_TRUE(wait([&] { return voters() == 3; }));
  }
  void follow(Node& node, std::vector<bus::Address> others = {}) {
    shadow.reset();
    shadow_bus.emplace(world.network, world.clock, "shadow");
    shadow = std::make_unique<Shadow>(world.clock, world.random, *shadow_bus,
                                      ShadowSettings{node.address, "sim://shadow", {}, std::move(others)});
    ASSERT_TRUE(world.clock.run(shadow->start()));
  }
  // Blocks both directions, but only between masters.
  void cut_off(const Node& node) {
    for (const Node& other : nodes) {
      world.network.block(node.host, other.host);
      world.network.block(other.host, node.host);
    }
  }

  bool wait(const std::function<bool()>& done, Duration limit = 30s) { return world.clock.run_until(done, limit); }
  template <class M>
  Result<typename M::Reply> call(const Node& node, M ask) {
    bus::CallOptions options{1s};
    return world.clock.run(client->call(bus::Peer::at(node.address), std::move(ask), options));
  }
  Node* leader() {
    const auto leads = [](const Node& node) { return node.master && node.master->leads(); };
    const auto found = std::ranges::find_if(nodes, leads);
    return found == nodes.end() ? nullptr : &*found;
  }
  Node& follower() { return leader() == &nodes[2] ? nodes[1] : nodes[2]; }
  std::size_t voters() {
    const auto listed = leader() ? call(*leader(), bus::ListMasters{}) : Result<bus::ListMasters::Reply>{};
    if (!listed) return 0;
    return static_cast<std::size_t>(
        std::ranges::count_if(listed->masters, [](const auto& one) { return one.role != "learner"; }));
  }
  void create(const std::string& path) {
    ASSERT_TRUE(wait([&] { return leader() != nullptr; }));
    const Result<bus::FileInfo> made = call(*leader(), bus::CreateFile{path});
    ASSERT_TRUE(made) << made.error().text();
  }
  bool shows(const std::string& path) const {
    const MasterState* state = shadow->follower().state();
    return state != nullptr && state->names().find(path);
  }

  World world;
  std::array<Node, 3> nodes{Node{world, 0}, Node{world, 1}, Node{world, 2}};
  bus::SimBus client_bus{world.network, world.clock, "client"};
  std::optional<bus::Endpoint> client;
  std::optional<bus::SimBus> shadow_bus;
  std::unique_ptr<Shadow> shadow;
};

TEST_F(GroupShadowTest, FollowsAnotherMasterWhenItsOwnIsGoneForGood) {
  make_group();
  create("/before");
  follow(nodes[0]);  // one address is enough
  ASSERT_TRUE(wait([&] { return shows("/before"); }));
  const std::uint64_t loaded = shadow->follower().checkpoints_loaded();
  kill(nodes[0]);
  create("/after");
  EXPECT_TRUE(wait([&] { return shows("/after"); }, 8s)) << shadow->follower().lack();
  EXPECT_NE(shadow->follower().master(), nodes[0].address);
  EXPECT_TRUE(wait([&] { return shadow->follower().behind() < 1s; }, 1s));
  EXPECT_EQ(shadow->follower().checkpoints_loaded(), loaded) << "it went on after the entry that it had";
  EXPECT_EQ(shadow->follower().restarts(), 0u);
}

TEST_F(GroupShadowTest, OneOfItsAddressesMayBeDownAtTheStart) {
  make_group();
  create("/before");
  kill(nodes[0]);
  follow(nodes[0], {nodes[1].address});
  EXPECT_TRUE(wait([&] { return shows("/before"); }, 8s)) << shadow->follower().lack();
}

TEST_F(GroupShadowTest, KnowsHowOldItIsWhileMuchIsWritten) {
  make_group();
  follow(follower());
  ASSERT_TRUE(wait([&] { return shadow->follower().state() != nullptr; }));
  Duration most{};
  for (int i = 0; i < 300; ++i) {
    create("/f" + std::to_string(i));
    most = std::max(most, shadow->follower().behind());
  }
  EXPECT_LT(most, 1s);
  EXPECT_GT(most, 300ms) << "its master's leader may have been cut off for so long";
}

TEST_F(GroupShadowTest, BeginsWithACheckpointIfTheNextMastersLogBeginsLater) {
  make_group();
  create("/before");
  follow(nodes[0]);
  ASSERT_TRUE(wait([&] { return shows("/before"); }));
  const std::uint64_t loaded = shadow->follower().checkpoints_loaded();
  kill(nodes[0]);
  world.network.pause("shadow");
  for (int i = 0; i < 400; ++i) create("/f" + std::to_string(i));
  world.clock.run_for(5s);
  world.network.resume("shadow");
  EXPECT_TRUE(wait([&] { return shows("/f399"); })) << shadow->follower().lack();
  EXPECT_EQ(shadow->follower().checkpoints_loaded(), loaded + 1);
  EXPECT_EQ(shadow->follower().restarts(), 0u);
}

// The entry is on two of three disks, but stays uncommitted: the leader never learns that, and no election can succeed.
TEST_F(GroupShadowTest, HasNoEntryThatIsNotCommitted) {
  make_group();
  create("/before");
  Node &first = *leader(), &second = follower();
  follow(second);
  ASSERT_TRUE(wait([&] { return shows("/before"); }));
  for (Node& node : nodes) {
    if (&node != &first && &node != &second) kill(node);
  }
  world.network.block(second.host, first.host);
  EXPECT_FALSE(call(first, bus::CreateFile{"/open"}));
  const auto is_on_disk = [](const Node& node) {
    return std::ranges::any_of(node.platter.files(), [&](const std::string& path) {
      return path.starts_with("log/") && node.platter.read_now(path)->contains("/open");
    });
  };
  EXPECT_TRUE(is_on_disk(second));
  for (int i = 0; i < 100; ++i) {
    world.clock.run_for(100ms);
    ASSERT_FALSE(shows("/open")) << "after " << i << " looks, from " << shadow->follower().master();
  }
  EXPECT_TRUE(shows("/before"));
  EXPECT_GT(shadow->follower().behind(), 9s) << "its masters hear nothing new, and it says so";
  world.network.clear_faults();
  create("/later");
  ASSERT_TRUE(wait([&] { return shows("/later"); })) << shadow->follower().lack();
  EXPECT_EQ(shows("/open"), call(*leader(), bus::Exists{"/open"}).value().exists);
  EXPECT_EQ(shadow->follower().restarts(), 0u);
}

TEST_F(GroupShadowTest, LeavesAMasterThatIsCutOffFromItsGroup) {
  make_group();
  Node& alone = follower();
  follow(alone);
  create("/before");
  ASSERT_TRUE(wait([&] { return shows("/before"); }));
  cut_off(alone);
  create("/after");
  EXPECT_TRUE(wait([&] { return shows("/after"); }, 8s)) << shadow->follower().lack();
  EXPECT_NE(shadow->follower().master(), alone.address);
}

// After its start a master does not know which of its last entries are committed, and has fewer than the shadow.
TEST_F(GroupShadowTest, KeepsItsCopyWhenAllMastersRestart) {
  make_group();
  follow(nodes[0]);
  for (int i = 0; i < 20; ++i) create("/f" + std::to_string(i));
  ASSERT_TRUE(wait([&] { return shows("/f19"); }));
  for (Node& node : nodes) kill(node);
  start(nodes[1]);
  world.clock.run_for(20s);
  EXPECT_TRUE(shows("/f19"));
  EXPECT_GT(shadow->follower().behind(), 19s);
  start(nodes[2]);
  create("/after");
  EXPECT_TRUE(wait([&] { return shows("/after"); })) << shadow->follower().lack();
  EXPECT_EQ(shadow->follower().restarts(), 0u);
}

TEST_F(GroupShadowTest, FollowsTheMasterThatWentOnAlone) {
  make_group();
  create("/before");
  follow(nodes[0]);
  ASSERT_TRUE(wait([&] { return shows("/before"); }));
  for (Node& node : nodes) kill(node);
  Settings settings;
  settings.recover_alone = true;
  start(nodes[1], settings);
  create("/alone");
  EXPECT_TRUE(wait([&] { return shows("/alone"); })) << shadow->follower().lack();
  EXPECT_EQ(shadow->follower().epoch(), 2u);
  EXPECT_EQ(shadow->follower().restarts(), 1u) << "it is another log";
  // A lost master comes back with its old directory: the shadow does not go back to it.
  start(nodes[0]);
  kill(nodes[1]);
  world.clock.run_for(20s);
  EXPECT_TRUE(shows("/alone"));
  EXPECT_EQ(shadow->follower().epoch(), 2u);
}

}  // namespace
}  // namespace gfs::master
