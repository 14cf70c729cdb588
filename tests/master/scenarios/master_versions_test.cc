// A member that is refused for its protocol number still has its replica, so nothing is salvaged without it.
#include "tests/master/master_fixture.h"

namespace gfs::master {
namespace {

class RefusedMemberTest : public ChunksTest {};

TEST_F(RefusedMemberTest, SalvageWaitsForItsUpgrade) {
  add_servers(3);
  const bus::ChunkLayout layout = locate(make_file("/f")).value();
  FakeServer& refused = secondary(layout, 1);
  for (const auto& one : servers) one->die();
  world.clock.run_for(20s);
  refused.live();
  refused.endpoint().set_protocol(bus::kProtocolVersion - 1);
  for (FakeServer* one : {&server(layout.primary), &secondary(layout, 0)}) {
    put_in_doubt(*one, layout.handle);
    restart(*one);
  }
  world.clock.run_for(settings.salvage_after + 5min);
  EXPECT_EQ(state_of(refused.id), "maint");
  restart(refused);
  ASSERT_TRUE(settled(layout.handle, 3, 2min));
  for (const auto& one : servers) {
    for (const bus::Configure& order : one->configured) EXPECT_FALSE(order.salvage);
  }
}

}  // namespace
}  // namespace gfs::master
