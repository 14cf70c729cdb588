// A group of real masters on simulated disks and one simulated network: it grows from one, elects, loses and replaces
// members, and forgets nothing that was acknowledged.
#include <gtest/gtest.h>

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/disk/zero_padding.h"
#include "tests/master/master_group_fixture.h"

namespace gfs::master {
namespace {

TEST_F(MasterGroupTest, AMasterAloneGrowsToThree) {
  ASSERT_TRUE(start(*nodes[0], true));
  ASSERT_TRUE(ask(bus::CreateFile{"/before"}));
  ASSERT_TRUE(start(*nodes[1], false, nodes[0]->address));
  ASSERT_TRUE(wait([&] { return voters() == 2; }));
  ASSERT_TRUE(start(*nodes[2], false, nodes[1]->address)) << "any master is enough";
  ASSERT_TRUE(wait([&] { return voters() == 3; }));
  ASSERT_TRUE(ask(bus::CreateFile{"/after"}));
  const auto listed = call(nodes[0]->address, bus::ListMasters{});
  ASSERT_TRUE(listed);
  EXPECT_EQ(listed->spare, 1u);
  EXPECT_EQ(listed->masters.size(), 3u);
}

TEST_F(MasterGroupTest, I36AnotherOneLeadsWhenTheLeaderDies) {
  make_group();
  for (int round = 0; round < 6; ++round) {
    const std::string path = "/f" + std::to_string(round);
    ASSERT_TRUE(ask(bus::CreateFile{path}));
    ASSERT_TRUE(wait([&] { return leader() != nullptr; }));
    Node& dead = *leader();
    kill(dead, round % 2 == 0);
    const Instant began = world.clock.now();
    const auto made = ask(bus::CreateFile{path + "b"});
    ASSERT_TRUE(made) << made.error().text();
    EXPECT_LT(world.clock.now() - began, 600ms);
    for (int i = 0; i <= round; ++i) EXPECT_TRUE(has(leader()->address, "/f" + std::to_string(i))) << i;
    ASSERT_TRUE(start(dead, false));
    world.clock.run_for(1s);
    EXPECT_FALSE(dead.fatal) << dead.fatal->text();
  }
}

TEST_F(MasterGroupTest, NothingIsAcknowledgedWithoutAMajority) {
  make_group();
  Node& left = *leader();
  for (auto& node : nodes) {
    if (node.get() != &left && node->master) kill(*node);
  }
  const auto made = call(left.address, bus::CreateFile{"/alone"}, {}, 2s);
  ASSERT_FALSE(made);
  EXPECT_FALSE(left.master->leads());
}

TEST_F(MasterGroupTest, AMasterThatWasAwayForLongFetchesACheckpoint) {
  base.checkpoint_after = 20000;
  base.log_segment = 8192;
  make_group();
  Node& away = leader() == nodes[2].get() ? *nodes[1] : *nodes[2];
  kill(away);
  for (int i = 0; i < 400; ++i) ASSERT_TRUE(ask(bus::CreateFile{"/f" + std::to_string(i)}));
  world.clock.run_for(5s);
  ASSERT_TRUE(start(away, false));
  const auto caught_up = [&] {
    const auto listed = call(leader()->address, bus::ListMasters{});
    return listed && std::ranges::all_of(listed->masters, [](const auto& one) { return one.lag == 0; });
  };
  ASSERT_TRUE(wait(caught_up));
  Node& before = *leader();
  kill(before);
  ASSERT_TRUE(wait([&] { return leader() != nullptr; }));
  for (int i = 0; i < 400; i += 37) EXPECT_TRUE(has(leader()->address, "/f" + std::to_string(i))) << i;
}

TEST_F(MasterGroupTest, AFollowersLogDoesNotGrowWithoutEnd) {
  base.checkpoint_after = 20000;
  base.log_segment = 8192;
  make_group();
  for (int i = 0; i < 400; ++i) ASSERT_TRUE(ask(bus::CreateFile{"/f" + std::to_string(i)}));
  world.clock.run_for(5s);
  for (int i = 0; i < 3; ++i) {
    std::uint64_t bytes = 0;
    for (const std::string& path : nodes[static_cast<std::size_t>(i)]->platter.files()) {
      if (path.starts_with("log/")) bytes += unpadded_size(*nodes[static_cast<std::size_t>(i)]->platter.read_now(path));
    }
    EXPECT_LT(bytes, 60000u) << i;
  }
}

TEST_F(MasterGroupTest, TheLeadershipIsHandedOver) {
  make_group();
  Node& first = *leader();
  const bus::Address heir = first.address == nodes[0]->address ? nodes[1]->address : nodes[0]->address;
  const Instant began = world.clock.now();
  (void)call(first.address, bus::TransferLead{heir});
  ASSERT_TRUE(wait([&] { return leader() != nullptr && leader()->address == heir; }));
  EXPECT_LT(world.clock.now() - began, 50ms);
  // A clean stop does the same.
  Node& second = *leader();
  ASSERT_TRUE(world.clock.run(second.master->stop()));
  EXPECT_TRUE(wait([&] { return leader() != nullptr && leader() != &second; }, 50ms));
}

TEST_F(MasterGroupTest, AMasterThatStopsStillVotesForItsHeir) {
  make_group();
  Node& away = leader() == nodes[2].get() ? *nodes[1] : *nodes[2];
  kill(away);
  world.clock.run_for(1s);  // until the leader has noticed, it may choose the dead master as its heir
  ASSERT_TRUE(world.clock.run(leader()->master->stop()));
  ASSERT_TRUE(start(away, false));
  const Instant began = world.clock.now();
  EXPECT_TRUE(ask(bus::Exists{"/"}));
  EXPECT_LT(world.clock.now() - began, 150ms) << "nobody had to wait for an election";
}

TEST_F(MasterGroupTest, AnHeirThatDiesLeavesAGroupThatServes) {
  make_group();
  Node& heir = leader() == nodes[2].get() ? *nodes[1] : *nodes[2];
  const bus::Address first = leader()->address;
  kill(heir);
  (void)call(first, bus::TransferLead{heir.address});
  EXPECT_TRUE(ask(bus::CreateFile{"/after"}));
  world.clock.run_for(2s);
  EXPECT_TRUE(ask(bus::CreateFile{"/later"}));
}

TEST_F(MasterGroupTest, ALostMasterIsReplacedAndTheGroupShrinksAgain) {
  make_group();
  Node& lost = leader() == nodes[2].get() ? *nodes[1] : *nodes[2];
  kill(lost);
  EXPECT_EQ(call(leader()->address, bus::RemoveMaster{"tcp://nobody:1"}).error().code, Code::not_found);
  const RequestId request{ClientId::random(world.random), 1};
  ASSERT_TRUE(call(leader()->address, bus::RemoveMaster{lost.address}, request));
  EXPECT_EQ(voters(), 2u);
  // A delayed duplicate gets the recorded reply, so it could not remove a successor at that address.
  EXPECT_TRUE(call(leader()->address, bus::RemoveMaster{lost.address}, request));
  EXPECT_EQ(call(leader()->address, bus::RemoveMaster{lost.address}).error().code, Code::not_found);
  ASSERT_TRUE(start(*nodes[3], false, leader()->address));
  ASSERT_TRUE(wait([&] { return voters() == 3; }));
  const bus::Address last = leader()->address;
  for (const auto& node : nodes) {
    if (node->address == last || !node->master) continue;
    ASSERT_TRUE(call(last, bus::RemoveMaster{node->address})) << node->address;
    kill(*node);
  }
  EXPECT_EQ(voters(), 1u);
  EXPECT_TRUE(call(last, bus::CreateFile{"/alone"}));
}

// Raft takes the members from the log entry, so the state must apply it too, or the next change would crash the leader.
TEST_F(MasterGroupTest, MembersChangeUnderTheIdOfAnotherRequest) {
  make_group();
  Node& at = *leader();
  std::vector<Node*> others;
  for (const auto& node : nodes) {
    if (node->master && node.get() != &at) others.push_back(node.get());
  }
  const RequestId request{ClientId::random(world.random), 1};
  std::vector<Task<>> both;
  both.push_back(send(at.address, bus::CreateFile{"/f"}, request));
  both.push_back(send(at.address, bus::RemoveMaster{others[0]->address}, request));
  (void)world.clock.run(all_of(std::move(both)));
  EXPECT_EQ(voters(), 2u);
  EXPECT_TRUE(call(at.address, bus::RemoveMaster{others[1]->address}));
  EXPECT_EQ(voters(), 1u);
}

TEST_F(MasterGroupTest, TwoCopiesOfARemovalBothSucceed) {
  make_group();
  Node& lost = leader() == nodes[2].get() ? *nodes[1] : *nodes[2];
  const RequestId request{ClientId::random(world.random), 1};
  std::vector<Task<>> both;
  for (int i = 0; i < 2; ++i) both.push_back(send(leader()->address, bus::RemoveMaster{lost.address}, request));
  const auto done = world.clock.run(all_of(std::move(both)));
  ASSERT_TRUE(done);
  for (const Result<>& one : *done) EXPECT_TRUE(one) << one.error().text();
  EXPECT_EQ(voters(), 2u);
}

// A machine has taken over the address of a dead master.
TEST_F(MasterGroupTest, TwoMastersAtOneAddressAreToldApart) {
  make_group();
  std::vector<Node*> others;
  for (const auto& node : nodes) {
    if (node->master && node.get() != leader()) others.push_back(node.get());
  }
  const bus::Address address = others[0]->address;
  kill(*others[0]);
  kill(*others[1]);
  others[1]->host = others[0]->host;
  others[1]->address = address;
  ASSERT_TRUE(start(*others[1], false));
  ASSERT_TRUE(wait([&] {
    const auto listed = call(nodes[0]->address, bus::ListMasters{});
    return listed && std::ranges::count(listed->masters, address, &bus::ListMasters::Master::address) == 2;
  }));
  EXPECT_EQ(call(leader()->address, bus::RemoveMaster{address}).error().code, Code::refused);
}

// In the middle of the log, which a power cut cannot explain.
void damage_log(SimDisk& platter) {
  for (const std::string& path : platter.files()) {
    if (path.starts_with("log/")) platter.flip_bit(path, unpadded_size(*platter.read_now(path)) / 2, 3);
  }
}

TEST_F(MasterGroupTest, ADamagedMasterGetsEverythingFromTheOthers) {
  make_group();
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(ask(bus::CreateFile{"/f" + std::to_string(i)}));
  Node& damaged = leader() == nodes[2].get() ? *nodes[1] : *nodes[2];
  world.clock.run_for(2s);
  kill(damaged);
  damage_log(damaged.platter);
  const Result<> started = start(damaged, false);
  ASSERT_TRUE(started) << started.error().text();
  ASSERT_TRUE(wait([&] { return voters() == 3; }));
  EXPECT_TRUE(damaged.platter.read_now("damaged/identity")) << "people may want to look at it";
  kill(*leader());
  ASSERT_TRUE(wait([&] { return leader() != nullptr; }));
  for (int i = 0; i < 20; ++i) EXPECT_TRUE(has(leader()->address, "/f" + std::to_string(i))) << i;
}

TEST_F(MasterGroupTest, ADamagedMasterKeepsItsDirectoryWithoutALeader) {
  make_group();
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(ask(bus::CreateFile{"/f" + std::to_string(i)}));
  world.clock.run_for(2s);
  for (int i = 0; i < 3; ++i) kill(*nodes[static_cast<std::size_t>(i)]);
  damage_log(nodes[1]->platter);
  ASSERT_TRUE(start(*nodes[2], false));
  TaskGroup starting;
  starting.spawn(begin(*nodes[1], false));
  EXPECT_FALSE(wait([&] { return starting.empty(); }));
  EXPECT_TRUE(nodes[1]->platter.read_now("identity"));
  EXPECT_FALSE(nodes[1]->platter.read_now("damaged/identity"));
  ASSERT_TRUE(start(*nodes[0], false));
  ASSERT_TRUE(wait([&] { return starting.empty(); })) << "there is a leader";
  EXPECT_TRUE(wait([&] { return voters() == 3; }));
}

TEST_F(MasterGroupTest, ADamagedMasterThatWasRemovedDoesNotComeBack) {
  make_group();
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(ask(bus::CreateFile{"/f" + std::to_string(i)}));
  Node& removed = leader() == nodes[2].get() ? *nodes[1] : *nodes[2];
  world.clock.run_for(2s);
  kill(removed);
  ASSERT_TRUE(call(leader()->address, bus::RemoveMaster{removed.address}));
  damage_log(removed.platter);
  EXPECT_FALSE(start(removed, false));
  EXPECT_TRUE(removed.platter.read_now("identity"));
  EXPECT_EQ(voters(), 2u);
}

TEST_F(MasterGroupTest, PowerCutsInterruptNoMending) {
  make_group();
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(ask(bus::CreateFile{"/f" + std::to_string(i)}));
  Node& damaged = leader() == nodes[2].get() ? *nodes[1] : *nodes[2];
  for (int round = 0; round < 4; ++round) {
    world.clock.run_for(2s);
    kill(damaged);
    damage_log(damaged.platter);
    for (int cut = 0; cut < 30; ++cut) {
      TaskGroup starting;
      starting.spawn(begin(damaged, false));
      world.clock.run_for(std::chrono::microseconds(world.random.below(cut < 20 ? 5'000 : 2'000'000)));
      starting.cancel();
      kill(damaged, true);
    }
    const Result<> started = start(damaged, false);
    ASSERT_TRUE(started) << started.error().text();
    ASSERT_TRUE(wait([&] { return voters() == 3; })) << round;
  }
  const auto listed = call(leader()->address, bus::ListMasters{});
  ASSERT_TRUE(listed);
  EXPECT_EQ(listed->masters.size(), 3u);
}

TEST_F(MasterGroupTest, OneThatIsLeftGoesOnAloneIfItIsTold) {
  make_group();
  ASSERT_TRUE(ask(bus::CreateFile{"/kept"}));
  world.clock.run_for(1s);
  for (auto& node : nodes) kill(*node);
  ASSERT_TRUE(start(*nodes[1], false));
  world.clock.run_for(5s);
  EXPECT_EQ(leader(), nullptr);
  kill(*nodes[1]);
  recover_alone = true;
  ASSERT_TRUE(start(*nodes[1], false));
  ASSERT_EQ(leader(), nodes[1].get());
  EXPECT_TRUE(has(nodes[1]->address, "/kept"));
  EXPECT_TRUE(call(nodes[1]->address, bus::CreateFile{"/new"}));
  // It grows again, and the others cannot come back with their old directories.
  ASSERT_TRUE(start(*nodes[3], false, nodes[1]->address));
  EXPECT_TRUE(wait([&] { return voters() == 2; }));
}

TEST_F(MasterGroupTest, AMemberWithoutItsVoteLeadsAloneOnlyIfItIsTold) {
  make_group();
  ASSERT_TRUE(ask(bus::CreateFile{"/kept"}));
  world.clock.run_for(1s);
  for (auto& node : nodes) kill(*node);
  const std::unique_ptr<Disk> disk = nodes[1]->platter.mount(world.clock);
  ASSERT_TRUE(world.clock.run(remove_if_there(*disk, "vote")));
  TaskGroup starting;
  starting.spawn(begin(*nodes[1], false));
  EXPECT_FALSE(wait([&] { return starting.empty(); }));
  starting.cancel();
  for (const bool told : {true, false}) {
    kill(*nodes[1]);
    recover_alone = told;
    ASSERT_TRUE(start(*nodes[1], false));
    EXPECT_TRUE(has(nodes[1]->address, "/kept"));
  }
}

TEST_F(MasterGroupTest, AnOlderClientIsServedThroughAFollower) {
  make_group();
  Node& follower = leader() == nodes[0].get() ? *nodes[1] : *nodes[0];
  bus::SimBus bus(world.network, world.clock, "old");
  bus::Endpoint old(world.clock, world.random, bus, {.role = bus::kClient, .program = "old"});
  greet(old);
  bus::CreateFile ask{"/through"};
  const Result<bus::FileInfo> made = world.clock.run(old.call(bus::Peer::at(follower.address), std::move(ask)));
  EXPECT_TRUE(made) << made.error().text();
  const auto refused = call(follower.address, bus::CreateFile{"/other"});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::not_leader);
  EXPECT_EQ(refused.error().why.at(0).server, leader()->address);
  old.stop();
}

}  // namespace
}  // namespace gfs::master
