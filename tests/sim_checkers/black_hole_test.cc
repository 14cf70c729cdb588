// Links that drop large messages: those above 1400 bytes are lost, smaller ones pass, such as heartbeats and gossip. So
// heartbeats between two hosts do not prove that one can write to the other. Only successful writes prove it.
#include <algorithm>
#include <map>

#include "base/runtime/task_group.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

constexpr std::size_t kPasses = 1400;
constexpr int kWriters = 8;

struct BlackHole : ClusterTest {
  BlackHole() { plan.deadline = 30s; }
  ~BlackHole() override { group.cancel(); }

  // Drops large messages between these two hosts; an empty name: any host.
  void drop_large(std::string one, std::string other) {
    network.set_message_faults([one, other](const std::string& from, const std::string& to, const bus::Frames& frames) {
      const auto is = [](const std::string& host, const std::string& name) { return name.empty() || host == name; };
      const bool there = (is(from, one) && is(to, other)) || (is(from, other) && is(to, one));
      return bus::SimNetwork::Odds{.loss = there && frames.size() > kPasses ? 1.0 : 0.0, .black_hole = true};
    });
  }
  // Writes files of 100 KiB, one after the other.
  Task<> keep_writing() {
    while (true) {
      const std::string path = fmt::format("/f{}", ++last_file);
      std::string text(100 << 10, static_cast<char>('a' + last_file % 26));
      const Instant begun = world.now();
      const Result<> written = co_await write(*filesystem, path, text).outcome();
      longest = std::max(longest, world.now() - begun);
      if (written) files[path] = std::move(text);
      if (!written) failed.push_back(path + ": " + written.error().text());
      co_await world.sleep(200ms);
    }
  }
  // Runs kWriters writers, and measures the longest write.
  void write_for(Duration time) {
    longest = {};
    while (group.size() < kWriters) group.spawn(keep_writing());
    world.run_for(time);
  }
  bus::ClusterStatus::Reply status() { return world.run(filesystem->status(), 30s).value(); }
  static bool says(const bus::ClusterStatus::Reply& status, const std::string& code) {
    return std::ranges::find(status.codes, code) != status.codes.end();
  }
  bool copied_within(Duration time) {
    const Instant until = world.now() + time;
    while (status().chunks_under > 0 && world.now() < until) world.run_for(1s);
    return status().chunks_under == 0;
  }
  void expect_all_there() {
    for (const auto& [path, text] : files) {
      const Result<std::string> back = get(path);
      ASSERT_TRUE(back) << path << ": " << back.error().text();
      ASSERT_TRUE(*back == text) << path;
    }
  }

  std::map<std::string, std::string> files;  // acknowledged writes: content by path
  std::vector<std::string> failed;
  int last_file = 0;
  Duration longest{};
  TaskGroup group;
};

// Each chunk on both servers notices it by itself, and gets another primary.
TEST_F(BlackHole, P19_WritersWorkAroundALinkThatDropsLargeMessages) {
  start(5);
  drop_large("cs0", "cs1");
  write_for(60s);
  EXPECT_TRUE(failed.empty()) << failed.front();
  EXPECT_LE(longest, 5s);
  EXPECT_GE(files.size(), 500u);
  group.cancel();
  expect_all_there();
  EXPECT_EQ(status().chunks_under, 0u);
  EXPECT_FALSE(says(status(), "GFS_SERVERS_SLOW")) << "the link is at fault, not a server";
}

// The server sends heartbeats and answers the master, but nothing can be written to it.
TEST_F(BlackHole, P19_AServerWithoutLargeMessagesIsReportedAsSlow) {
  start(5);
  bool lost = false;
  cluster->on_server_state = [&lost](ServerId, std::string_view state, unsigned) { lost = lost || state == "lost"; };
  drop_large("cs0", "");
  write_for(60s);
  EXPECT_LE(failed.size(), static_cast<std::size_t>(kWriters)) << "at most one for each writer";
  EXPECT_TRUE(says(status(), "GFS_SERVERS_SLOW"));
  EXPECT_FALSE(lost);
  const std::size_t before = failed.size();
  write_for(15s);
  EXPECT_EQ(failed.size(), before);
  EXPECT_LE(longest, 1s) << "the server gets no new chunks";
  group.cancel();
  EXPECT_TRUE(copied_within(120s)) << "copied to the others";
  expect_all_there();
  for (const std::string& one : failed) {
    const std::string path = one.substr(0, one.find(':'));
    const Result<std::string> back = get(path);
    EXPECT_TRUE(back) << "every chunk can be used: " << path << ": " << back.error().text();
  }
}

// With three servers, there is no better one to prefer.
TEST_F(BlackHole, P19_WritersLeaveOutOneOfThreeServers) {
  start(3);
  drop_large("cs0", "");
  group.spawn(keep_writing());
  world.run_for(110s);
  longest = {};
  const std::size_t before = files.size();
  world.run_for(10s);
  EXPECT_GE(files.size(), before + 20);
  EXPECT_LE(longest, 1s);
  EXPECT_TRUE(says(status(), "GFS_SERVERS_SLOW"));
  group.cancel();
  expect_all_there();
}

}  // namespace
}  // namespace gfs::sim
