// Followers of files in a whole cluster in virtual time. They see all appended bytes once, in order and soon, without
// polling, while servers die and the file is renamed.
#include <map>

#include "base/runtime/task_group.h"
#include "client_cli/client/follow.h"
#include "client_cli/client/record_writer.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

using client::Appender;
using client::Followed;
using What = Followed::What;

constexpr std::uint64_t kChunk = 256 << 10;

struct Following : ClusterTest {
  Following() { plan.chunk_size = kChunk; }
  ~Following() override {
    group.cancel();
    log.reset();
  }

  // Everything that comes, until the file is removed.
  template <class F>
  Task<> follow(std::string path, std::uint64_t offset) {
    F follower(*filesystem, std::move(path), offset);
    while (failed.size() < 100) {
      Result<Followed> news = co_await follower.next().outcome();
      if (!news) failed.push_back(news.error().text());
      if (!news) continue;
      seen.push_back(std::move(*news));
      seen_at = world.now();
      if (seen.back().what == What::removed) co_return;
    }
  }
  Task<> append(std::string path, std::string text) {
    if (!log) log = co_await filesystem->open_appender(path);
    Bytes bytes = Bytes::of(std::move(text));
    (void)co_await log->append(std::move(bytes));
  }
  void append(std::string text) {
    Result<> done = world.run(append("/log", std::move(text)), 120s);
    ASSERT_TRUE(done) << done.error().text();
  }
  std::string text() const {
    std::string all;
    for (const Followed& one : seen) all += one.bytes.view();
    return all;
  }
  std::string some_text(std::size_t size) {
    std::string text(size, '\0');
    for (char& c : text) c = static_cast<char>('a' + random.below(26));
    return text;
  }
  bool sees(const std::string& all, Duration within) {
    return world.run_until([&] { return text().size() >= all.size(); }, within) && text() == all;
  }

  std::vector<Followed> seen;
  Instant seen_at{};
  std::vector<std::string> failed;
  std::shared_ptr<Appender> log;
  TaskGroup group;
};

TEST_F(Following, SeesAllBytesInOrderWhileServersAndMasterRestart) {
  start(4);
  std::string all = some_text(3000);
  append(all);
  group.spawn(follow<client::Follower>("/log", 0));
  for (int i = 0; i < 240; ++i) {
    if (i % 40 == 10) cluster->kill_chunkserver(i / 40 % 4);
    if (i % 40 == 30) {
      cluster->start_chunkserver(i / 40 % 4);
      world.run_for(1s);  // it registers: a chunk may have no other replica when the next server dies
    }
    if (i % 80 == 50) cluster->kill_master();
    if (i % 80 == 55) cluster->start_master();
    if (i % 80 == 50) world.run_for(300ms);
    const std::string text = some_text(1 + random.below(20000));
    if (i % 80 >= 50 && i % 80 < 55) {
      world.run_for(200ms);  // without a master there are no new chunks
      continue;
    }
    append(text);
    all += text;
  }
  EXPECT_TRUE(sees(all, 60s)) << text().size() << " of " << all.size();
  EXPECT_GE(seen.back().addresses.from, 8 * kChunk);
  EXPECT_TRUE(failed.empty()) << failed.front();
  std::uint64_t after = 0;
  for (const Followed& one : seen) {
    EXPECT_EQ(one.offset, after);
    EXPECT_EQ(one.after, one.offset + one.bytes.size());
    after = one.after;
  }
}

// Two requests wait at the servers, and are repeated only after their time-out.
TEST_F(Following, SeesNewBytesAtOnceWithoutPolling) {
  start(3);
  append("first");
  group.spawn(follow<client::Follower>("/log", 0));
  ASSERT_TRUE(sees("first", 10s));
  world.run_for(1s);
  std::map<std::string, int> requests;
  network.set_message_faults([&requests](const std::string& from, const std::string&, const bus::Frames& frames) {
    const Result<bus::Envelope> envelope = bus::decode<bus::Envelope>(frames.envelope);
    if (from == "client0" && envelope) ++requests[envelope->kind];
    return bus::SimNetwork::Odds{};
  });
  world.run_for(600s);
  for (const auto& [kind, times] : requests) EXPECT_LE(times, 600 / 25 + 1) << kind;
  EXPECT_LE(requests.size(), 4u) << "chunk.length, events.read, hello, and where the chunk is when that is 30 s old";
  network.set_faults({.slow = 0});  // by default, one message in a thousand takes up to 100 ms
  std::string all = "first";
  for (int i = 0; i < 50; ++i) {
    requests.clear();
    append("more");
    const Instant appended = world.now();
    all += "more";
    ASSERT_TRUE(sees(all, 10s));
    EXPECT_LT(seen_at - appended, 20ms) << "append " << i << ": " << testing::PrintToString(requests);
    world.run_for(100ms);
  }
}

// First the file has no chunk; later its last chunk is sealed and has no successor.
TEST_F(Following, WaitsAtTheMasterWhileNoChunkCanGrow) {
  start(3);
  ASSERT_TRUE(world.run(filesystem->create("/log", 3)));
  group.spawn(follow<client::Follower>("/log", 0));
  world.run_for(40s);
  EXPECT_TRUE(seen.empty());
  std::string all = some_text(kChunk - 10);
  append(all);
  EXPECT_TRUE(sees(all, 1s));
  world.run_for(40s);
  append("does not fit there");
  all += "does not fit there";
  EXPECT_TRUE(sees(all, 1s));
  EXPECT_EQ(seen.back().offset, kChunk - 10);
}

// For a late follower the earlier chunks are sealed and end anywhere.
TEST_F(Following, ReadsSealedChunksWrittenBeforeItStarted) {
  start(3);
  std::string all;
  for (int i = 0; i < 12; ++i) {
    all += some_text(70'001);
    append(all.substr(all.size() - 70'001));
  }
  group.spawn(follow<client::Follower>("/log", 0));
  EXPECT_TRUE(sees(all, 10s)) << text().size() << " of " << all.size();
  append("more");
  EXPECT_TRUE(sees(all + "more", 1s));
}

TEST_F(Following, FollowsTheFileNotItsName) {
  start(3);
  ASSERT_TRUE(world.run(filesystem->make_directory("/a/b", true)));
  ASSERT_TRUE(world.run(append("/a/b/log", "one")));
  group.spawn(follow<client::Follower>("/a/b/log", 0));
  ASSERT_TRUE(sees("one", 10s));
  ASSERT_TRUE(world.run(filesystem->rename("/a", "/c")));
  ASSERT_TRUE(world.run(filesystem->rename("/c/b/log", "/c/b/old")));
  ASSERT_TRUE(world.run(filesystem->create("/c/b/log", 3)));
  ASSERT_TRUE(world.run(append("", std::string(kChunk - 3, 'x'))));
  ASSERT_TRUE(world.run(append("", "two")));  // of another chunk
  EXPECT_TRUE(sees("one" + std::string(kChunk - 3, 'x') + "two", 10s));
  ASSERT_TRUE(world.run(filesystem->remove("/c/b/log")));
  world.run_for(10s);
  EXPECT_EQ(seen.back().what, What::bytes) << "the removed file was another one";
  ASSERT_TRUE(world.run(filesystem->rename("/c", "/d")));
  ASSERT_TRUE(world.run(filesystem->remove("/d", true)));
  ASSERT_TRUE(world.run_until([&] { return group.empty(); }, 10s));
  EXPECT_EQ(seen.back().what, What::removed);
  EXPECT_EQ(seen.back().offset, kChunk + 3);
  EXPECT_TRUE(failed.empty()) << failed.front();
}

TEST_F(Following, ReportsATruncationAndTheBytesAfterIt) {
  start(3);
  append("0123456789");
  group.spawn(follow<client::Follower>("/log", 4));
  ASSERT_TRUE(sees("456789", 10s));
  ASSERT_TRUE(world.run(filesystem->truncate("/log", 2)));
  ASSERT_TRUE(world.run_until([&] { return seen.back().what == What::cut; }, 1s));
  EXPECT_EQ(seen.back().offset, 2u);
  log.reset();
  append("new");
  ASSERT_TRUE(sees("456789new", 1s));
  EXPECT_EQ(seen.back().offset, 2u);
}

TEST_F(Following, ReturnsRecordsOneByOneAcrossChunks) {
  start(3);
  log = world.run(filesystem->open_appender("/log")).value();
  client::RecordWriter writer(log);
  group.spawn(follow<client::RecordFollower>("/log", 0));
  std::vector<std::string> records;
  for (int i = 0; i < 100; ++i) {
    records.push_back(some_text(random.below(10000)));
    ASSERT_TRUE(world.run(writer.append(records.back())));
    if (i % 10 == 0) world.run_for(30s);
  }
  ASSERT_TRUE(world.run_until([&] { return seen.size() == records.size(); }, 10s));
  for (std::size_t i = 0; i < records.size(); ++i) ASSERT_EQ(seen[i].bytes.str(), records[i]) << i;
  EXPECT_GT(seen.back().offset, kChunk);
  ASSERT_TRUE(world.run(filesystem->remove("/log")));
  ASSERT_TRUE(world.run_until([&] { return group.empty(); }, 10s));
  EXPECT_EQ(seen.back().what, What::removed);
}

}  // namespace
}  // namespace gfs::sim
