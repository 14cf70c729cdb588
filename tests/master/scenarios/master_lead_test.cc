// Before its first change, a master asks the chunkservers whether it has been superseded. A master that is started on
// an old directory therefore acknowledges nothing.
#include <gmock/gmock.h>

#include "master/cluster/servers/probes/lead_check.h"
#include "tests/master/master_fixture.h"

namespace gfs::master {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::Not;

class LeadTest : public MasterTest {
 protected:
  // All servers follow a master elsewhere from now on, and have restarted for that.
  void move_away(const bus::Address& to) {
    for (const auto& one : servers) {
      one->other_master = to;
      one->live();
    }
  }
  std::vector<std::string> codes() { return call(bus::ClusterStatus{}).value().codes; }
  Duration time_of_start() {
    const Instant begin = world.clock.now();
    EXPECT_TRUE(start_master());
    return world.clock.now() - begin;
  }
};

TEST_F(LeadTest, AnOldMasterChangesNothing) {
  add_servers(3);
  const std::map<std::string, std::string> old = copy_directory();
  ASSERT_TRUE(call(bus::MakeDirectory{"/new"}));
  world.clock.run_for(3s);
  kill_master();
  restore_directory(old);
  move_away("sim://elsewhere");
  ASSERT_TRUE(start_master());
  for (const Duration pause : {0s, 60s}) {
    world.clock.run_for(pause);
    const Result<bus::FileInfo> made = call(bus::MakeDirectory{"/lost"});
    ASSERT_FALSE(made);
    EXPECT_EQ(made.error().code, Code::refused);
    EXPECT_THAT(codes(), Contains("GFS_MASTER_BEHIND"));
  }
}

TEST_F(LeadTest, AMasterWhoseServersFollowAnotherChangesNothing) {
  add_servers(3);
  world.clock.run_for(3s);
  kill_master();
  move_away("sim://elsewhere");
  ASSERT_TRUE(start_master());
  world.clock.run_for(60s);
  const Result<bus::FileInfo> made = call(bus::MakeDirectory{"/lost"});
  ASSERT_FALSE(made);
  EXPECT_EQ(made.error().code, Code::refused);
  EXPECT_THAT(made.error().message, HasSubstr("sim://elsewhere"));
  EXPECT_THAT(codes(), Contains("GFS_OTHER_MASTER"));
  // The other master is stopped, and the servers are pointed back at this master.
  move_away({});
  ASSERT_TRUE(wait([&] { return call(bus::MakeDirectory{"/kept"}).has_value(); }));
  EXPECT_THAT(codes(), Not(Contains("GFS_OTHER_MASTER")));
}

TEST_F(LeadTest, ARestartWithItsServersIsQuick) {
  add_servers(3);
  kill_master();
  EXPECT_LT(time_of_start(), 100ms);
  EXPECT_TRUE(call(bus::MakeDirectory{"/a"}));
}

TEST_F(LeadTest, AMasterWithoutAnyServerBeginsAloneAfterSeconds) {
  add_servers(3);
  for (const auto& one : servers) one->die();
  kill_master();
  EXPECT_LE(time_of_start(), LeadCheck::kNobodyTime + 2 * LeadCheck::kAnswerTime);
  EXPECT_TRUE(call(bus::MakeDirectory{"/a"}));
}

// Servers that come later are asked as well.
TEST_F(LeadTest, AnOldMasterStopsWhenServersCanBeReached) {
  add_servers(3);
  const std::map<std::string, std::string> old = copy_directory();
  ASSERT_TRUE(call(bus::MakeDirectory{"/new"}));
  world.clock.run_for(3s);
  kill_master();
  restore_directory(old);
  for (const auto& one : servers) one->die();
  ASSERT_TRUE(start_master());
  move_away("sim://elsewhere");
  int number = 0;
  const auto refused = [&] {
    const Result<bus::FileInfo> made = call(bus::MakeDirectory{"/lost" + std::to_string(++number)});
    return !made && made.error().code == Code::refused;
  };
  EXPECT_TRUE(wait(refused, 90s));
}

}  // namespace
}  // namespace gfs::master
