// Addresses of chunkservers: which may register, and what happens to an unreachable server.
#include "bus/messages/client/repair.h"
#include "tests/master/master_fixture.h"

namespace gfs::master {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::Not;

class AddressesTest : public ChunksTest {
 protected:
  FakeServer& add(std::uint8_t number, bus::Bus::Ends ends = {}) {
    servers.push_back(std::make_unique<FakeServer>(world, number));
    servers.back()->ends = std::move(ends);
    return *servers.back();
  }
  bool joins(FakeServer& one) {
    one.live();
    return wait([&] { return one.registered(); }, 5s);
  }
  // The error of a registration that has to fail.
  Error refusal(FakeServer& one) {
    one.live();
    EXPECT_TRUE(wait([&] { return one.refused.has_value(); }, 5s));
    return one.refused.value_or(Error{});
  }
  std::vector<std::string> codes() { return call(bus::ClusterStatus{}).value().codes; }
};

TEST_F(AddressesTest, AnAddressThatLeadsToAnotherServerIsRefused) {
  FakeServer& first = add(1);
  ASSERT_TRUE(joins(first));
  FakeServer& second = add(2);
  second.advertise = first.control;
  const Error error = refusal(second);
  EXPECT_EQ(error.code, Code::unreachable);
  EXPECT_THAT(error.message, HasSubstr(first.id.text()));
  EXPECT_THAT(codes(), Contains("GFS_SERVERS_REFUSED"));
  EXPECT_EQ(state_of(first.id), "up");
  second.advertise.reset();
  EXPECT_TRUE(wait([&] { return second.registered(); }));
  EXPECT_THAT(codes(), Not(Contains("GFS_SERVERS_REFUSED")));
}

TEST_F(AddressesTest, LoopbackIsRefusedFromAnotherMachineWithWhatToSet) {
  FakeServer& far = add(1, {"10.0.0.2", "10.0.0.1"});
  far.advertise = "tcp://127.0.0.1:7510";
  const Error error = refusal(far);
  EXPECT_EQ(error.code, Code::invalid_argument);
  EXPECT_THAT(error.message, HasSubstr("--listen tcp://10.0.0.2:7510"));
  EXPECT_THAT(codes(), Contains("GFS_SERVERS_REFUSED"));
}

TEST_F(AddressesTest, ServersTellTheMasterWhereItsMachineIs) {
  EXPECT_EQ(call(bus::Hello{"test"}).value().host, "");
  ASSERT_TRUE(joins(add(1, {"127.0.0.1", "127.0.0.1"})));
  EXPECT_EQ(call(bus::Hello{"test"}).value().host, "");
  ASSERT_TRUE(joins(add(2, {"10.0.0.2", "10.0.0.1"})));
  EXPECT_EQ(call(bus::Hello{"test"}).value().host, "10.0.0.1");
}

TEST_F(AddressesTest, AServerThatNobodyReachesIsNotUpUntilItIsReached) {
  for (std::uint8_t number = 1; number <= 4; ++number) ASSERT_TRUE(joins(add(number)));
  // It still sends heartbeats, but listens at another address.
  FakeServer& hidden = *servers[3];
  hidden.advertise = hidden.control;
  hidden.control = "sim://elsewhere";
  for (const auto& one : servers) one->unreachable.insert(*hidden.advertise);
  ASSERT_TRUE(joins(hidden)) << "the master knows this address";
  EXPECT_TRUE(wait([&] { return state_of(hidden.id) == "suspect"; }, 25s));
  EXPECT_THAT(codes(), Contains("GFS_SERVERS_UNREACHABLE"));
  for (int i = 0; i < 10; ++i) {
    const bus::ChunkLayout layout = locate(make_file("/f" + std::to_string(i))).value();
    for (const bus::Member& member : layout.members) EXPECT_NE(member.server, hidden.id);
  }
  EXPECT_TRUE(wait([&] { return state_of(hidden.id) == "lost"; }, 15s)) << "repair begins as for any lost server";
  EXPECT_THAT(call(bus::Explain{.server = hidden.id}).value().now, Contains(HasSubstr("no other server can reach it")));
  servers[0]->unreachable.clear();
  servers[1]->unreachable.clear();
  servers[2]->unreachable.clear();
  EXPECT_TRUE(wait([&] { return state_of(hidden.id) == "up"; }, 15s));
  EXPECT_THAT(codes(), Not(Contains("GFS_SERVERS_UNREACHABLE")));
}

TEST_F(AddressesTest, AMasterBehindTheSameFirewallIsNoWitness) {
  FakeServer& local = add(1, {"10.0.0.1", "10.0.0.1"});
  ASSERT_TRUE(joins(local));
  ASSERT_TRUE(joins(add(2, {"10.0.0.2", "10.0.0.1"})));
  servers[1]->unreachable.insert(local.control);
  world.clock.run_for(60s);
  EXPECT_EQ(state_of(local.id), "up") << "the one server that cannot connect may be at fault";
  ASSERT_TRUE(joins(add(3, {"10.0.0.3", "10.0.0.1"})));
  servers[2]->unreachable.insert(local.control);
  EXPECT_TRUE(wait([&] { return state_of(local.id) == "suspect"; }, 25s));
  EXPECT_THAT(codes(), Contains("GFS_SERVERS_UNREACHABLE"));
}

TEST_F(AddressesTest, RefusalsThatHeartbeatsOutlastDoNotMeanDeath) {
  for (std::uint8_t number = 1; number <= 3; ++number) ASSERT_TRUE(joins(add(number)));
  const InodeId first = make_file("/a"), second = make_file("/b");
  ASSERT_TRUE(locate(first) && locate(second));
  FakeServer& walled = *servers[2];
  walled.advertise = walled.control;
  walled.control = "sim://elsewhere";
  ASSERT_TRUE(joins(walled));
  ASSERT_TRUE(call(bus::LocateForWrite{first, 0, {}, walled.id}));
  EXPECT_EQ(state_of(walled.id), "suspect");
  world.clock.run_for(2500ms);
  (void)call(bus::LocateForWrite{second, 0, {}, walled.id});
  EXPECT_EQ(state_of(walled.id), "up");
}

TEST_F(AddressesTest, OneServerThatReachesItIsEnough) {
  for (std::uint8_t number = 1; number <= 4; ++number) ASSERT_TRUE(joins(add(number)));
  servers[0]->unreachable.insert(servers[3]->control);
  servers[1]->unreachable.insert(servers[3]->control);
  world.clock.run_for(60s);
  EXPECT_EQ(state_of(servers[3]->id), "up");
  EXPECT_THAT(codes(), Not(Contains("GFS_SERVERS_UNREACHABLE")));
}

}  // namespace
}  // namespace gfs::master
