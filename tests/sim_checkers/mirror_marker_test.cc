// A mirror starts again after a conflict, and ends after `not_found`. So a marker that vanishes while it is read, as in a
// restore of the target, must give a conflict.
#include <set>

#include "base/runtime/task_group.h"
#include "client_cli/mirror/state/marker.h"
#include "client_cli/transfer/target/target.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

struct MirrorMarker : ClusterTest {
  Task<> remove_after(Duration delay) {
    co_await node.sleep(delay);
    const Result<bus::Remove::Reply> removed = co_await filesystem->remove("/copy/.gfs-mirror").outcome();
    EXPECT_TRUE(removed);
  }
};

TEST_F(MirrorMarker, VanishingDuringALoadIsAConflict) {
  start(3);
  ASSERT_TRUE(world.run(filesystem->make_directory("/copy"), 60s));
  const auto target = transfer::cluster_target(*filesystem, "/copy");
  std::set<Code> errors;
  for (Duration delay{}; delay < 2ms; delay += 50us) {
    mirror::MarkerFile file(*target);
    file.marker.id = "id";
    ASSERT_TRUE(world.run(file.save(), 60s));
    TaskGroup remover;
    remover.spawn(remove_after(delay));
    const Result<bool> loaded = world.run(file.load(), 60s);
    if (!loaded) errors.insert(loaded.error().code);
    world.run_for(1s);
  }
  EXPECT_EQ(errors, std::set{Code::conflict});
}

}  // namespace
}  // namespace gfs::sim
