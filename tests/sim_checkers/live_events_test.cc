// What live events cost, and how they degrade. The simulation of live events checks them under faults.
#include "bus/messages/cluster/chunk_growth.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/subscriber.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

struct LiveSubscriber : ClusterTest {
  LiveSubscriber() {
    start(3);
    appender = world.run(filesystem->open_appender("/log"), 60s).value();
    append();
    network.set_message_faults([this](const std::string&, const std::string&, const bus::Frames& frames) {
      const Result<bus::Envelope> header = bus::decode<bus::Envelope>(frames.envelope);
      if (header) ++sent[header->kind];
      return bus::SimNetwork::Odds{};
    });
  }
  ~LiveSubscriber() override { network.set_message_faults({}); }

  void append() { ASSERT_TRUE(world.run(appender->append(Bytes::of(std::string(10, 'x'))), 60s)); }
  void subscribe() {
    subscriber.emplace(*filesystem, client::Subscription{.filter = {.kinds = {"file."}}, .live = true});
    ASSERT_TRUE(world.run(subscriber->next(0s), 60s));
    world.run_for(100ms);
    ASSERT_TRUE(world.run(subscriber->next(0s), 60s));
  }
  // The next events, as "kind path size".
  std::vector<std::string> next() {
    std::vector<std::string> texts;
    const std::vector<bus::Event> events = world.run(subscriber->next(100ms), 60s).value();
    for (const bus::Event& one : events)
      texts.push_back(fmt::format("{}{} {} {}", one.is_live() ? "live " : "", one.kind, one.path, one.size));
    return texts;
  }
  std::uint64_t log_index() { return world.run(filesystem->status(), 60s).value().index; }

  std::shared_ptr<client::Appender> appender;
  std::optional<client::Subscriber> subscriber;
  std::map<std::string, int, std::less<>> sent;
};

using Texts = std::vector<std::string>;

TEST_F(LiveSubscriber, CostsNoLogEntryAndNoSync) {
  subscribe();
  const std::uint64_t before = log_index();
  const bus::EventPosition position = subscriber->at();
  for (int size = 20; size <= 100; size += 10) {
    append();
    EXPECT_EQ(next(), Texts{fmt::format("live file.grown /log {}", size)});
  }
  EXPECT_EQ(log_index(), before);
  EXPECT_EQ(subscriber->at(), position);
  EXPECT_FALSE(sent.contains(bus::SyncChunk::kind));
}

TEST_F(LiveSubscriber, NothingIsSentWhileNobodyListens) {
  append();
  world.run_for(5s);
  EXPECT_FALSE(sent.contains(bus::AwaitGrowth::kind));
  subscribe();
  EXPECT_TRUE(sent.contains(bus::AwaitGrowth::kind));
  world.run_for(12s);
  sent.clear();
  append();
  world.run_for(5s);
  EXPECT_FALSE(sent.contains(bus::AwaitGrowth::kind));
}

TEST_F(LiveSubscriber, ASlowOneGetsOnlyTheLastSize) {
  subscribe();
  for (int i = 0; i < 99; ++i) append();
  world.run_for(100ms);
  EXPECT_EQ(next(), Texts{"live file.grown /log 1000"});
}

TEST_F(LiveSubscriber, TheSizeFollowsARenameAndEndsWithATruncation) {
  subscribe();
  append();
  world.run_for(100ms);
  ASSERT_TRUE(world.run(filesystem->rename("/log", "/moved"), 60s));
  world.run_for(100ms);
  EXPECT_EQ(next(), (Texts{"file.renamed /log 0", "live file.grown /moved 20"}));
  append();
  ASSERT_TRUE(world.run(filesystem->truncate("/moved", 5), 60s));
  world.run_for(100ms);
  EXPECT_EQ(next(), Texts{"file.truncated /moved 5"});
}

TEST_F(LiveSubscriber, EventsHaveTheTimeOfDay) {
  subscribe();
  cluster->step_wall("master", 1h);
  append();
  const std::vector<bus::Event> events = world.run(subscriber->next(100ms), 60s).value();
  EXPECT_NEAR(events.at(0).time_ms - node.wall_now(), 3'600'000, 60'000);
}

// A reader that is told to stop at the synced length would not reach the size that a subscriber has heard of.
TEST_F(LiveSubscriber, ReplicasThatAreNotReportedYetDoNotShortenAFile) {
  const InodeId inode = world.run(filesystem->stat("/log"), 60s).value().inode;
  network.set_message_faults([](const std::string& from, const std::string&, const bus::Frames& frames) {
    const Result<bus::Envelope> header = bus::decode<bus::Envelope>(frames.envelope);
    const bool is_lost = from != "cs0" && header && header->kind == bus::ReportChunks::kind;
    return bus::SimNetwork::Odds{.loss = is_lost ? 1.0 : 0.0};
  });
  cluster->kill_master();
  cluster->start_master();
  ASSERT_TRUE(world.run_until([this] { return cluster->registered(0); }, 60s));
  cluster->kill_chunkserver(0);
  client::Context& context = filesystem->parts().context;
  for (int i = 0; i < 20; ++i, world.run_for(100ms)) {
    const bus::LocateForRead ask{inode, 0, 1};
    EXPECT_EQ(world.run(context.master.ask(ask, "locate", context.deadline()), 60s).value().layout.at(0).synced, -1);
  }
}

struct LiveHealth : ClusterTest {};

TEST_F(LiveHealth, ANewLeaderDoesNotReportOkBeforeItKnows) {
  start(4);
  cluster->kill_chunkserver(3);
  world.run_for(30s);
  client::Subscriber subscriber(*filesystem, {.filter = {.kinds = {"health.changed"}}, .live = true});
  ASSERT_TRUE(world.run(subscriber.next(2s), 60s));
  cluster->kill_master();
  cluster->start_master();
  std::vector<std::string> reported;
  for (const Instant end = world.now() + 30s; world.now() < end;) {
    const std::vector<bus::Event> events = world.run(subscriber.next(1s), 60s).value();
    for (const bus::Event& one : events) reported.push_back(one.reason);
  }
  ASSERT_FALSE(reported.empty());
  EXPECT_EQ(std::ranges::count(reported, "OK"), 0);
  EXPECT_EQ(reported.back(), "WARN GFS_SERVERS_LOST");
}

TEST_F(LiveSubscriber, ServersThatAreOnlyLateDoNotShortenAFile) {
  const InodeId inode = world.run(filesystem->stat("/log"), 60s).value().inode;
  client::Context& context = filesystem->parts().context;
  const auto synced = [&] {
    const bus::LocateForRead ask{inode, 0, 1};
    return world.run(context.master.ask(ask, "locate", context.deadline()), 60s).value().layout.at(0).synced;
  };
  network.set_message_faults([](const std::string& from, const std::string& to, const bus::Frames&) {
    return bus::SimNetwork::Odds{.loss = from.starts_with("cs") && to == "master" ? 1.0 : 0.0};
  });
  cluster->kill_master();
  cluster->start_master();
  EXPECT_EQ(synced(), -1);  // the master serves from now on
  world.run_for(5s);
  EXPECT_EQ(synced(), -1);
  world.run_for(20s);
  EXPECT_GE(synced(), 0) << "nobody waits for servers that are lost";
}

TEST_F(LiveSubscriber, AMalformedPositionIsRejected) {
  for (const char* live : {"yes", "-", "12-", "12-3x"}) {
    const bus::ReadEvents ask{.from = bus::ReadFrom::now, .wait_ms = 0, .live = live};
    EXPECT_EQ(world.run(filesystem->read_events(ask), 60s).error().code, Code::invalid_argument) << live;
  }
}

}  // namespace
}  // namespace gfs::sim
