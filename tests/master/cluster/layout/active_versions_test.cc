// ActiveVersions: a version counts as active only while the master hears the session that made it active.
#include "master/cluster/layout/active_versions.h"

#include <gtest/gtest.h>

#include "tests/sim/environment/sim_executor.h"

namespace gfs::master {
namespace {

class ActiveVersionsTest : public testing::Test {
 protected:
  ActiveVersionsTest() {
    primary.bytes[0] = 1;
    chunk.configuration.version = {2};
    chunk.configuration.members = {primary};
    chunk.configuration.primary = primary;
    open(1);
  }

  void open(std::uint8_t session) {
    bus::RegisterServer ask;
    ask.server = primary;
    ask.session.bytes[0] = session;
    servers.open_session(ask, "route", clock.now());
  }
  SessionId session() const { return servers.find(primary)->session; }

  const ChunkHandle handle{7};
  ServerId primary;
  Chunk chunk;
  SimExecutor clock;
  ServerTable servers{{.suspect_after = 3s, .lost_after = 10s}};
  ActiveVersions active{servers, clock};
};

TEST_F(ActiveVersionsTest, AVersionIsLedWhileItsPrimaryIsHeard) {
  EXPECT_FALSE(active.is_led(handle, chunk));
  active.note(handle, {{2}, session()});
  EXPECT_TRUE(active.is_led(handle, chunk));
  clock.run_for(4s);
  EXPECT_FALSE(active.is_led(handle, chunk)) << "its heartbeat is overdue";
  EXPECT_TRUE(active.has(handle, {2})) << "but the version was active";
  chunk.configuration.version = {3};
  EXPECT_FALSE(active.has(handle, {3}));
}

TEST_F(ActiveVersionsTest, ARestartedPrimaryLeadsNoOldVersion) {
  active.note(handle, {{2}, session()});
  EXPECT_FALSE(active.has_restarted_primary(handle, chunk));
  open(2);
  EXPECT_TRUE(active.has_restarted_primary(handle, chunk));
  EXPECT_FALSE(active.is_led(handle, chunk));
}

TEST_F(ActiveVersionsTest, OnlyTheLengthOfAFrozenVersionIsKnown) {
  active.note(handle, {{2}, session(), false, 100});
  EXPECT_EQ(active.length_of(handle, chunk), std::nullopt);
  active.note(handle, {{2}, session(), true, 100});
  EXPECT_TRUE(active.is_frozen(handle, chunk));
  EXPECT_EQ(active.length_of(handle, chunk), 100u);
}

TEST_F(ActiveVersionsTest, RecordsOfOldVersionsAndRemovedChunksGo) {
  active.note(handle, {{2}, session()});
  active.forget_up_to(handle, {1});
  EXPECT_EQ(active.size(), 1u) << "the record is newer";
  active.forget_up_to(handle, {2});
  EXPECT_EQ(active.size(), 0u);
  active.note(handle, {{2}, session()});
  EXPECT_FALSE(active.forget_some({}, 1, [](ChunkHandle) { return true; }));
  EXPECT_EQ(active.size(), 0u);
}

}  // namespace
}  // namespace gfs::master
