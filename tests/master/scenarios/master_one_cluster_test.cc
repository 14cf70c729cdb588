// A group of masters that was superseded, or has lost entries, serves nobody, although it has a majority.
#include "tests/master/master_group_fixture.h"

namespace gfs::master {
namespace {

using testing::HasSubstr;

// The chunkserver registers with the first master. It sends nothing to the others, so they have to ask it.
class OneClusterTest : public MasterGroupTest {
 protected:
  void SetUp() override {
    make_group();
    witness.live();
    ASSERT_TRUE(wait([&] { return witness.registered(); }));
    ASSERT_TRUE(ask(bus::CreateFile{"/old"}));
    world.clock.run_for(2s);
  }
  void kill_all() {
    for (auto& node : nodes) kill(*node);
  }
  static std::string take_fatal(Node& node) { return std::exchange(node.fatal, {}).value_or(Error{}).message; }

  FakeServer witness{world, 1};
};

TEST_F(OneClusterTest, OneWitnessOfANewerEpochStopsAMajority) {
  kill_all();
  ++witness.seen.epoch;
  ASSERT_TRUE(start(*nodes[1], false));
  ASSERT_TRUE(start(*nodes[2], false));
  EXPECT_FALSE(wait([&] { return leader() != nullptr; }, 5s));
  EXPECT_THAT(take_fatal(*nodes[1]), HasSubstr("superseded"));
  EXPECT_THAT(take_fatal(*nodes[2]), HasSubstr("superseded"));

  kill_all();
  witness.die();
  const Result<> again = start(*nodes[1], false);
  ASSERT_FALSE(again) << "it remembers without the witness";
  EXPECT_THAT(again.error().message, HasSubstr("superseded"));
}

TEST_F(OneClusterTest, AnIsolatedMajorityStopsWhenItReachesTheRecoveredMaster) {
  kill_all();
  witness.die();
  recover_alone = true;
  ASSERT_TRUE(start(*nodes[0], false));
  kill_all();
  ASSERT_TRUE(start(*nodes[1], false));
  ASSERT_TRUE(start(*nodes[2], false));
  ASSERT_TRUE(wait([&] { return leader() != nullptr; })) << "nothing can tell them";
  ASSERT_TRUE(start(*nodes[0], false));
  ASSERT_TRUE(wait([&] { return nodes[1]->fatal && nodes[2]->fatal; }, 5s));
  EXPECT_THAT(take_fatal(*nodes[1]), HasSubstr("superseded"));
  EXPECT_THAT(take_fatal(*nodes[2]), HasSubstr("superseded"));
  EXPECT_TRUE(has(nodes[0]->address, "/old"));
}

TEST_F(OneClusterTest, ASupersededMasterRecoversIntoAnEpochOfItsOwn) {
  kill_all();
  const std::uint64_t taken = ++witness.seen.epoch;
  ASSERT_TRUE(start(*nodes[0], false));
  ASSERT_TRUE(wait([&] { return !take_fatal(*nodes[0]).empty(); }));
  kill_all();
  witness.die();
  recover_alone = true;
  ASSERT_TRUE(start(*nodes[0], false));
  witness.live();
  EXPECT_TRUE(wait([&] { return witness.seen.epoch > taken; }));
}

// Each side has elected one leader since the image was taken.
TEST_F(OneClusterTest, LogsThatHaveDivergedAreNotTakenForEqual) {
  witness.die();
  const SimPlatter::Image image = nodes[2]->platter.image();
  kill(*nodes[1]);
  kill(*nodes[0]);
  ASSERT_TRUE(start(*nodes[0], false));
  for (const char* path : {"/a", "/b", "/c"}) ASSERT_TRUE(ask(bus::CreateFile{path}));
  world.clock.run_for(2s);
  kill_all();
  nodes[2]->platter.restore(image);
  ASSERT_TRUE(start(*nodes[1], false));
  ASSERT_TRUE(start(*nodes[2], false));
  for (const char* path : {"/u", "/v", "/w", "/x"}) ASSERT_TRUE(ask(bus::CreateFile{path}));
  ASSERT_TRUE(start(*nodes[0], false));
  world.clock.run_for(10s);
  EXPECT_THAT(take_fatal(*nodes[0]) + take_fatal(*nodes[1]) + take_fatal(*nodes[2]), HasSubstr("diverged"));
}

TEST_F(OneClusterTest, RecoverAloneBesideALivingGroupChangesNothing) {
  kill(*nodes[2]);
  recover_alone = true;
  const Result<> recovered = start(*nodes[2], false);
  ASSERT_FALSE(recovered);
  EXPECT_THAT(recovered.error().message, HasSubstr("the group is not lost"));
  kill(*nodes[2]);
  ASSERT_TRUE(start(*nodes[2], false));
  kill(*nodes[1]);
  EXPECT_TRUE(ask(bus::CreateFile{"/new"})) << "it is still a member";
}

TEST_F(OneClusterTest, RecoverAloneDoesNotTakeAnotherVersionForDead) {
  kill(*nodes[1]);
  kill(*nodes[2]);
  witness.die();
  base.protocol = bus::kProtocolVersion + 1;
  recover_alone = true;
  const Result<> recovered = start(*nodes[2], false);
  ASSERT_FALSE(recovered);
  EXPECT_THAT(recovered.error().message, HasSubstr("running another version"));
}

TEST_F(OneClusterTest, AMajorityThatLacksEntriesWaitsForTheMasterThatHasThem) {
  kill(*nodes[1]);
  const SimPlatter::Image image = nodes[2]->platter.image();
  ASSERT_TRUE(ask(bus::CreateFile{"/new"}));
  world.clock.run_for(2s);
  kill_all();
  nodes[2]->platter.restore(image);
  ASSERT_TRUE(start(*nodes[1], false));
  ASSERT_TRUE(start(*nodes[2], false));
  EXPECT_FALSE(wait([&] { return leader() != nullptr; }, 10s));
  EXPECT_THAT(call(nodes[1]->address, bus::Exists{"/new"}).error().message, HasSubstr("lacks entries"));
  ASSERT_TRUE(start(*nodes[0], false));
  EXPECT_TRUE(ask(bus::Stat{"/new"}));
}

TEST_F(OneClusterTest, AFollowerThatWentBackInTimeCatchesUpAgain) {
  const SimPlatter::Image image = nodes[2]->platter.image();
  ASSERT_TRUE(ask(bus::CreateFile{"/new"}));
  world.clock.run_for(1s);
  kill(*nodes[2]);
  nodes[2]->platter.restore(image);
  ASSERT_TRUE(start(*nodes[2], false));
  world.clock.run_for(2s);
  kill(*nodes[1]);
  EXPECT_TRUE(call(nodes[0]->address, bus::CreateFile{"/later"})) << "under the same leader";
}

}  // namespace
}  // namespace gfs::master
