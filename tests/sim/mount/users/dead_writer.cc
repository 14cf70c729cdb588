#include "tests/sim/mount/users/dead_writer.h"

#include "bus/messages/client/inode.h"
#include "tests/sim/cluster/hardware.h"

namespace gfs::sim::mounts {

namespace {

const std::string kOverwrittenPath = "overwritten";
constexpr std::size_t kOverwrittenSize = 200 << 10;
constexpr Duration kSilenceNoticed = 36s;  // an idle poll and a lease

Task<> append_by_client(Scene& scene, std::size_t size) {
  const std::shared_ptr<client::File> file =
      co_await scene.client().open(in_cluster(kOverwrittenPath), client::Filesystem::Open::create);
  co_await file->append(Bytes::of(std::string(size, 'o')));
  co_await file->close();
}

Task<> overwrite_start(Scene& scene, MountProcess& writer, std::string text, bool syncs) {
  Descriptor& file = *writer.kept_open.at(kOverwrittenPath);
  co_await file.write(0, text);
  if (syncs) co_await writer.volume.sync(file.handle(), true);
  while (!syncs && !(co_await scene.read_file(kOverwrittenPath)).starts_with(text)) co_await scene.world.sleep(200ms);
  co_await scene.world.sleep(Duration::zero());  // the mount must not be destroyed while it delivers a reply
}

Task<> restart_chunkservers(Scene& scene) {
  for (int i = 0; i < scene.plan.chunkservers; ++i) scene.cluster.kill_chunkserver(i);
  for (int i = 0; i < scene.plan.chunkservers; ++i) scene.cluster.start_chunkserver(i);
  do co_await scene.world.sleep(1s);
  while (!scene.cluster.whole() || !co_await scene.read_file(kOverwrittenPath).outcome());
}

Task<> expect_stored(Scene& scene, std::string reader, std::string shown) {
  const std::string stored = co_await scene.read_file(kOverwrittenPath);
  if (shown != stored)
    scene.found("claims",
                fmt::format("{} shows {} bytes that begin with {}, but {} bytes are stored that begin with {}", reader,
                            shown.size(), shown.substr(0, 3), stored.size(), stored.substr(0, 3)));
}

}  // namespace

Task<> check_dead_writer(Scene& scene, Mounts& mounts, MountFaults& faults) {
  Random random(scene.plan.seed + 0xdead);
  const Duration events_arrive = allow_for(scene.plan, 10s, 10);
  co_await append_by_client(scene, kOverwrittenSize);
  co_await scene.world.sleep(events_arrive);
  const bus::FileInfo before = co_await scene.client().stat(in_cluster(kOverwrittenPath));
  mounts[0]->kept_open[kOverwrittenPath] = co_await mounts[0]->calls.open(kOverwrittenPath, Access::write);
  Descriptor& reader =
      *(mounts[1]->kept_open[kOverwrittenPath] = co_await mounts[1]->calls.open(kOverwrittenPath, Access::read));
  if (random.chance(0.5)) co_await overwrite_start(scene, *mounts[0], "one", false);
  (void)co_await reader.read_all();
  (void)co_await mounts[2]->calls.read_file(kOverwrittenPath);

  co_await overwrite_start(scene, *mounts[0], "two", random.chance(0.5));
  mounts[0]->note("crashes");
  mounts[0].reset();
  if (random.chance(0.5)) co_await restart_chunkservers(scene);
  co_await expect_stored(scene, "a new open", co_await mounts[2]->calls.read_file(kOverwrittenPath));
  if (random.chance(0.5)) co_await append_by_client(scene, 10);

  if (random.chance(0.8)) {
    co_await faults.evict_dead();
  } else {
    co_await scene.world.sleep(kSilenceNoticed + events_arrive);
    co_await expect_stored(scene, "an open descriptor before the claim's end", co_await reader.read_all());
    co_await scene.world.sleep(std::chrono::milliseconds(bus::ClaimFile::kLastsMs));
  }
  co_await scene.world.sleep(events_arrive);
  co_await expect_stored(scene, "an open descriptor", co_await reader.read_all());
  if ((co_await scene.client().stat(before.path)).mtime_ms == before.mtime_ms)
    scene.found("claims", "an overwritten file has kept its mtime");
}

}  // namespace gfs::sim::mounts
