// A write is overtaken by one at a later offset. A follower must get its bytes, and not the zeros that are there first.
#include "client_cli/client/follow.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

struct OvertakenWrites : ClusterTest {
  static constexpr std::uint64_t kChunk = 256 << 10;

  void SetUp() override {
    plan.chunk_size = plan.fragment = plan.window = kChunk;
    plan.deadline = 30s;
    plan.journal_segment = 4096;
    start(3);
    world.run_for(60s);
    file = world.run(filesystem->open("/f", client::Filesystem::Open::create, 3), 60s).value();
    write_at(0, "ab");
  }
  void write_at(std::uint64_t offset, const std::string& text) {
    ASSERT_TRUE(world.run(file->write(offset, Bytes::of(text)), 60s));
    ASSERT_TRUE(world.run(file->sync(), 60s));
  }
  // Returns the bytes that the follower has at once.
  std::string take(client::Follower& follower) {
    const std::optional<client::Followed> news = world.run(follower.now(), 60s).value();
    return news ? news->bytes.str() : "";
  }
  std::string wait_for_bytes(client::Follower& follower) { return world.run(follower.next(), 60s).value().bytes.str(); }
  // Other writes cause a checkpoint first, because the journal would reveal the skipped ranges.
  void restart_chunkservers() {
    for (int i = 0; i < 40; ++i) ASSERT_TRUE(put(fmt::format("/other{}", i), std::string(4000, 'o')));
    for (int i = 0; i < 3; ++i) cluster->kill_chunkserver(i);
    for (int i = 0; i < 3; ++i) cluster->start_chunkserver(i);
    world.run_for(5s);
  }

  std::shared_ptr<client::File> file;
};

TEST_F(OvertakenWrites, AreAwaitedAfterARestartOfTheServers) {
  write_at(4, "ef");
  restart_chunkservers();
  client::Follower follower(*filesystem, "/f");
  EXPECT_EQ(take(follower), "ab");
  EXPECT_EQ(take(follower), "");
  write_at(2, "c");
  EXPECT_EQ(wait_for_bytes(follower), "c");
  EXPECT_EQ(wait_for_bytes(follower), std::string("\0ef", 3)) << "the rest is a real hole";
}

TEST_F(OvertakenWrites, OnlyARestartedServerMistakesWrittenZerosForThem) {
  const std::string zeros(2, '\0');
  write_at(2, zeros);
  client::Follower before(*filesystem, "/f", 2), after(*filesystem, "/f", 2);
  EXPECT_EQ(take(before), zeros);
  restart_chunkservers();
  EXPECT_EQ(take(after), "");
  EXPECT_EQ(wait_for_bytes(after), zeros);
}

TEST_F(OvertakenWrites, AreAwaitedAtTheEndOfAChunkUntilTheFileIsClosed) {
  write_at(kChunk, "z");
  write_at(2 * kChunk, "end");
  const auto reader = world.run(filesystem->open("/f", client::Filesystem::Open::read), 60s).value();
  ASSERT_TRUE(world.run(reader->read_exactly(0, kChunk), 60s));
  EXPECT_EQ(reader->first_unsettled(), 2U) << "`tail -f` stops here";
  client::Follower early(*filesystem, "/f", 2);
  EXPECT_EQ(take(early), "");
  write_at(2, "cd");
  EXPECT_EQ(wait_for_bytes(early), "cd");
  EXPECT_EQ(wait_for_bytes(early), "z");
  ASSERT_TRUE(world.run(file->close(), 60s));
  client::Follower late(*filesystem, "/f", 4);
  EXPECT_EQ(take(late), "z");
}

// With `--ack primary`, a secondary may return old bytes, but no zeros in place of new ones.
struct LaggingSecondary : ClusterTest {
  Task<> heal_after(Duration time) {
    co_await world.sleep(time);
    network.set_message_faults({});
  }
};

TEST_F(LaggingSecondary, GivesNoZerosWhereTheFileHasGrown) {
  start(3);
  ASSERT_TRUE(
      world.run(filesystem->set_directory_policy("/", {.ack = std::to_underlying(bus::AckMode::primary)}), 60s));
  for (int i = 0; i < 6; ++i) {  // each file is read from another member
    const std::string path = fmt::format("/{}", i);
    ASSERT_TRUE(put(path, "old"));
    const auto file = world.run(filesystem->open(path, client::Filesystem::Open::write), 60s).value();
    network.set_message_faults([](const std::string& from, const std::string& to, const bus::Frames&) {
      return bus::SimNetwork::Odds{.loss = from.starts_with("cs") && to.starts_with("cs") ? 1.0 : 0.0};
    });
    TaskGroup healing;
    healing.spawn(heal_after(500ms));
    ASSERT_TRUE(world.run(file->write(3, Bytes::of(std::string("new"))), 400ms));
    EXPECT_EQ(get(path).value(), "oldnew");
    ASSERT_TRUE(world.run(file->close(), 60s));
  }
}

}  // namespace
}  // namespace gfs::sim
