// A chunkserver's disk is restored from an older image. Later writes are read from the other servers, and the old
// replicas are resynced. A normal restart needs no resync.
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

struct OlderDisk : ClusterTest {
  static constexpr int kVictim = 1;

  static Task<> write_at(client::Filesystem& to, std::string path, std::uint64_t offset, std::string text) {
    std::shared_ptr<client::File> file = co_await to.open(path, client::Filesystem::Open::write);
    Bytes bytes = Bytes::of(std::move(text));
    co_await file->write(offset, std::move(bytes));
    co_await file->close();
  }
  void change(std::uint64_t offset, std::string text) {
    const Result<> written = world.run(write_at(*filesystem, "/f", offset, std::move(text)), 60s);
    ASSERT_TRUE(written) << written.error().text();
  }
  void restart(int server) {
    cluster->kill_chunkserver(server);
    cluster->start_chunkserver(server);
    ASSERT_TRUE(world.run_until([&] { return cluster->whole(); }, 60s));
  }
  void put_back(const SimPlatter::Image& image) {
    cluster->kill_chunkserver(kVictim);
    cluster->disk(kVictim).restore(image);
    cluster->start_chunkserver(kVictim);
  }
  // The client reaches no other server.
  void only_victim(bool on) {
    for (int i = 0; i < plan.chunkservers; ++i) {
      if (i != kVictim) on ? network.block("client0", host(i)) : network.unblock("client0", host(i));
    }
  }
  std::string replica(int server) {
    for (const std::string& path : cluster->disk(server).files()) {
      if (path.starts_with("chunks/") && path.ends_with(".data")) return *cluster->disk(server).read_now(path);
    }
    return {};
  }
  // Whether the next reads return stale data. An error is acceptable.
  bool gives_old_bytes(const std::string& wanted) {
    only_victim(true);
    bool old = false;
    for (int i = 0; i < 5 && !old; ++i) {
      const Result<std::string> got = world.run(read(*filesystem, "/f"), 3s);
      old = got && *got != wanted;
    }
    only_victim(false);
    return old;
  }
  void expect_resynced(const std::string& wanted) {
    EXPECT_EQ(get("/f").value_or(""), wanted);
    EXPECT_TRUE(world.run_until([&] { return replica(kVictim) == wanted; }, 300s));
  }
};

TEST_F(OlderDisk, C24_AnImageFromBeforeTheLastStartIsNeverRead) {
  start(3);
  ASSERT_TRUE(put("/f", "old old old"));
  const SimPlatter::Image image = cluster->disk(kVictim).image();
  restart(kVictim);
  change(4, "new");
  put_back(image);
  EXPECT_FALSE(gives_old_bytes("old new old"));
  expect_resynced("old new old");
}

TEST_F(OlderDisk, AnImageFromBeforeALaterVersionIsResynced) {
  start(3);
  ASSERT_TRUE(put("/f", "old old old"));
  const SimPlatter::Image image = cluster->disk(kVictim).image();
  for (int server : {0, 1, 2}) {  // one of them is the primary
    restart(server);
    change(4, "new");
  }
  put_back(image);
  EXPECT_FALSE(gives_old_bytes("old new old"));
  expect_resynced("old new old");
}

TEST_F(OlderDisk, AnImageOfTheRunningServerIsNeverRead) {
  start(3);
  ASSERT_TRUE(put("/f", "old old old"));
  const SimPlatter::Image image = cluster->disk(kVictim).image();
  change(4, "new");
  world.run_for(3s);  // a heartbeat
  put_back(image);
  EXPECT_FALSE(gives_old_bytes("old new old"));
  expect_resynced("old new old");
}

TEST_F(OlderDisk, IsToldByAMasterThatHasRestartedSince) {
  start(3);
  ASSERT_TRUE(put("/f", "old old old"));
  const SimPlatter::Image image = cluster->disk(kVictim).image();
  restart(kVictim);
  change(4, "new");
  cluster->power_cut_master();
  put_back(image);
  cluster->start_master();
  EXPECT_FALSE(gives_old_bytes("old new old"));
  expect_resynced("old new old");
}

// The server dies before all its replicas are in doubt, and starts several times before a master hears it.
TEST_F(OlderDisk, IsToldHoweverOftenTheServerStarts) {
  start(3);
  ASSERT_TRUE(put("/f", "old old old"));
  const SimPlatter::Image image = cluster->disk(kVictim).image();
  restart(kVictim);
  change(4, "new");
  put_back(image);
  for (int life = 0; life < 12; ++life) {
    world.run_for(std::chrono::milliseconds(life * 3));
    cluster->kill_chunkserver(kVictim);
    cluster->start_chunkserver(kVictim);
  }
  EXPECT_FALSE(gives_old_bytes("old new old"));
  expect_resynced("old new old");
}

TEST_F(OlderDisk, ANormalRestartPutsNothingInDoubt) {
  start(3);
  ASSERT_TRUE(put("/f", "text"));
  for (int round = 0; round < 4; ++round) {
    if (round % 2 == 0) cluster->kill_master();
    cluster->kill_chunkserver(kVictim);
    cluster->start_chunkserver(kVictim);
    world.run_for(1s);
    cluster->start_master();
    ASSERT_TRUE(world.run_until([&] { return cluster->whole(); }, 60s));
    only_victim(true);
    EXPECT_EQ(get("/f").value_or(""), "text") << round;
    only_victim(false);
  }
}

// No node has seen anything newer than the images, so they are accepted.
TEST_F(OlderDisk, AWholeSiteThatWasPutBackGoesOn) {
  start(3);
  ASSERT_TRUE(put("/f", "old old old"));
  world.run_for(20s);  // the servers write down how far they have seen the log
  const std::map<std::string, std::string> master = cluster->copy_master();
  std::vector<SimPlatter::Image> images;
  for (int i = 0; i < 3; ++i) images.push_back(cluster->disk(i).image());
  for (int i = 0; i < 3; ++i) restart(i);
  change(4, "new");
  cluster->kill_master();
  for (int i = 0; i < 3; ++i) cluster->kill_chunkserver(i);
  cluster->restore_master(master);
  for (int i = 0; i < 3; ++i) cluster->disk(i).restore(images[static_cast<std::size_t>(i)]);
  cluster->start_master();
  for (int i = 0; i < 3; ++i) cluster->start_chunkserver(i);
  ASSERT_TRUE(world.run_until([&] { return cluster->whole(); }, 60s));
  EXPECT_EQ(get("/f").value_or(""), "old old old");
}

// No comparison of positions can reveal it then.
TEST_F(OlderDisk, IsInDoubtWhileTheOtherServersAreDown) {
  start(3);
  ASSERT_TRUE(put("/f", "old old old"));
  const SimPlatter::Image image = cluster->disk(kVictim).image();
  restart(kVictim);
  change(4, "new");
  for (const int other : {0, 2}) cluster->kill_chunkserver(other);
  put_back(image);
  world.run_for(20s);
  const auto members = world.run(filesystem->chunks("/f"), 60s).value().at(0).members;
  EXPECT_EQ(std::ranges::count(members, "suspect", &bus::ListChunks::Holder::state), 1);
}

}  // namespace
}  // namespace gfs::sim
