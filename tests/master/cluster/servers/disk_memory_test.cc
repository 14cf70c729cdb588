// Which disks are older than the master remembers.
#include "master/cluster/servers/disk_memory.h"

#include <gtest/gtest.h>

#include "master/log/journal/log_store.h"
#include "tests/sim/environment/sim_disk.h"

namespace gfs::master {
namespace {

TEST(DiskMemory, OlderImagesAreTold) {
  const SeenDisk known{{}, 7, 900, 800};
  const struct {
    const char* name;
    std::uint64_t before, generation, written;
    bool same_boot, doubted, older;
  } cases[] = {
      {"a restart", 7, 8, 900, true, false, false},
      {"a restart after a power cut", 7, 8, 800, false, false, false},
      {"the same process again", 7, 7, 950, true, false, false},
      {"the answer to the first registration was lost", 6, 7, 900, true, false, false},
      {"an image from before the last start", 6, 8, 900, true, false, true},
      {"an image from before there were generations", 0, 8, 900, true, false, true},
      {"an image of the running server", 7, 8, 899, true, false, true},
      {"the same after a restart of the machine", 7, 8, 799, false, false, true},
      {"its replicas are in doubt already", 6, 8, 100, true, true, false},
  };
  for (const auto& one : cases) {
    bus::DiskProgress said;
    said.before = one.before;
    said.generation = one.generation;
    said.written = said.synced = one.written;
    said.same_boot = one.same_boot;
    said.doubted = one.doubted;
    EXPECT_EQ(is_older(known, said), one.older) << one.name;
  }
}

// An image from the time between a start and its registration has the generation that the master knows.
TEST(DiskMemory, AnOlderImageIsToldOnce) {
  SimExecutor world;
  Random random(1);
  SimDisk platter(world, 1);
  const std::unique_ptr<Disk> disk = platter.mount(world);
  const ClusterId cluster = ClusterId::random(random);
  LogStore log(*disk, random, {});
  ASSERT_TRUE(world.run(log.format(cluster, 1)));
  LogStore::Replay none = [](const LogRecord&) -> Result<> { return {}; };
  ASSERT_TRUE(world.run(log.open(cluster, 1, 0, none)));
  MasterState state;
  Journal journal(world, log, state, [](const Error&) {});
  const ServerId server = ServerId::random(random);
  OpBody joins = AddServerOp{server, "tcp://a:1", "tcp://a:2", "rack", "", kLevel};
  ASSERT_TRUE(world.run(journal.commit(std::move(joins))));

  DiskMemory memory(state, journal);
  bus::DiskProgress said;
  said.disk = DiskId::random(random);
  said.before = 6;
  said.generation = 7;
  said.written = said.synced = 900;
  said.same_boot = true;
  ASSERT_TRUE(world.run(memory.accept(server, {said}, world.now())));
  said.written = said.synced = 950;
  ASSERT_TRUE(world.run(memory.note(server, {said}, world.now())));
  said.written = said.synced = 100;
  EXPECT_EQ(memory.older(server, {said}).size(), 1u);
  said.doubted = true;
  ASSERT_TRUE(world.run(memory.accept(server, {said}, world.now())));
  said.doubted = false;
  EXPECT_TRUE(memory.older(server, {said}).empty()) << "its replicas were compared";
}

}  // namespace
}  // namespace gfs::master
