// Events of a whole master: subscribers get them at once, each exactly once even if the master dies, and a clear error
// when events are no longer kept.
#include "base/encoding/packing.h"
#include "bus/codec/codec.h"
#include "bus/messages/client/mount.h"
#include "bus/messages/events.h"
#include "tests/master/master_fixture.h"

namespace gfs::master {
namespace {

using bus::EventPosition;
using bus::ReadEvents;
using bus::ReadFrom;
using testing::ElementsAre;
using testing::IsEmpty;

class MasterEventsTest : public MasterTest {
 protected:
  static std::vector<std::string> texts(const ReadEvents::Reply& reply) {
    std::vector<std::string> texts;
    if (reply.count == 0) return texts;
    const bus::EventList list = bus::decode<bus::EventList>(reply.payload).value();
    EXPECT_EQ(list.events.size(), reply.count);
    for (const bus::Event& event : list.events) texts.push_back(event.kind + " " + event.path);
    return texts;
  }
  // All events after a position, with as many calls as needed; moves the position.
  std::vector<std::string> read(EventPosition& after, std::uint32_t bytes = 1 << 20, bus::EventFilter filter = {}) {
    std::vector<std::string> all;
    while (true) {
      ReadEvents ask{ReadFrom::position, after, {}, filter, bytes, 0};
      const ReadEvents::Reply reply = call_until_ok(ask).value();
      for (std::string& text : texts(reply)) all.push_back(std::move(text));
      after = reply.next;
      if (after == reply.last) return all;
    }
  }
};

TEST_F(MasterEventsTest, ACallWaitsForMatchingEvents) {
  std::optional<Result<ReadEvents::Reply>> answer;
  TaskGroup group;
  ReadEvents ask{.from = ReadFrom::now, .filter = {.path = "/a"}, .wait_ms = 10'000};
  bus::CallOptions options{15s};
  group.spawn(client->call(bus::Peer::at(kMasterAddress), ask, options),
              [&](auto reply) { answer = std::move(reply); });
  world.clock.run_for(100ms);
  make_file("/b");
  world.clock.run_for(1s);
  EXPECT_FALSE(answer) << "the event does not match";
  const Instant made = world.clock.now();
  make_file("/a");
  ASSERT_TRUE(wait([&] { return answer.has_value(); }));
  EXPECT_LT(world.clock.now() - made, 20ms);
  EXPECT_THAT(texts(**answer), ElementsAre("file.created /a"));
  // Nothing more happens: the answer is empty.
  ReadEvents idle{.after = (*answer)->next, .wait_ms = 3000};
  const ReadEvents::Reply nothing = call(idle).value();
  EXPECT_EQ(nothing.count, 0u);
  EXPECT_EQ(nothing.next, nothing.last);
}

// A subscriber that shares the answer of another still learns the present end of the log.
TEST_F(MasterEventsTest, ASharedAnswerIsNotTakenForTheWholeLog) {
  make_file("/1");
  for (int number = 2; number < 5; ++number) {
    EventPosition from_the_beginning;
    EXPECT_EQ(read(from_the_beginning).size(), static_cast<std::size_t>(number - 1));
    make_file(fmt::format("/{}", number));
  }
}

TEST_F(MasterEventsTest, SharedAnswersAreCompressedForClientsThatCan) {
  for (int number = 0; number < 50; ++number) make_file(fmt::format("/{}", number));
  const EventPosition from_the_beginning;
  const ReadEvents plain{.after = from_the_beginning, .wait_ms = 0};
  ReadEvents packed = plain;
  packed.lz4 = true;
  const ReadEvents::Reply first = call(packed).value();
  EXPECT_EQ(first.unpacked, 0u) << "no other subscriber has asked for it";
  for (int again = 0; again < 2; ++again) {
    const ReadEvents::Reply reply = call(packed).value();
    EXPECT_EQ(reply.count, first.count);
    ASSERT_EQ(reply.unpacked, first.payload.size());
    EXPECT_LT(reply.payload.size(), first.payload.size() / 2);
    EXPECT_EQ(unpack(reply.payload, reply.unpacked), first.payload);
  }
  EXPECT_EQ(call(plain)->payload, first.payload);
}

// This keeps many followers cheap: those that follow the same events get the same bytes, and under load fewer answers
// with more events in each.
TEST_F(MasterEventsTest, ManyFollowersShareAnswers) {
  constexpr int kFollowers = 60, kFiles = 3000, kAtOnce = 100;
  struct Follower {
    EventPosition at;
    int answers = 0;
    std::vector<std::string> paths;
  };
  std::vector<Follower> followers(kFollowers);
  std::map<std::pair<EventPosition, const void*>, int> payloads;
  TaskGroup group;
  auto follow = [&](Follower& one) -> Task<> {
    while (one.paths.size() < kFiles) {
      ReadEvents ask{.after = one.at, .wait_ms = 5000};
      const ReadEvents::Reply reply = co_await client->call(bus::Peer::at(kMasterAddress), std::move(ask));
      for (std::string& text : texts(reply)) one.paths.push_back(std::move(text));
      ++payloads[{one.at, reply.payload.data()}];
      one.at = reply.next;
      ++one.answers;
    }
  };
  auto create = [&](int from) -> Task<> {
    for (int i = from; i < kFiles; i += kAtOnce) {
      bus::CreateFile ask{fmt::format("/{}", i)};
      (void)co_await client->call(bus::Peer::at(kMasterAddress), std::move(ask));
    }
  };
  int failed = 0;
  auto count = [&](const Result<>& done) { failed += done ? 0 : 1; };
  for (Follower& one : followers) group.spawn(follow(one), count);
  const Instant begun = world.clock.now();
  for (int i = 0; i < kAtOnce; ++i) group.spawn(create(i), count);
  ASSERT_TRUE(wait([&] { return group.empty(); }, 60s));
  ASSERT_EQ(failed, 0);
  const double took = to_seconds(world.clock.now() - begun);
  for (const Follower& one : followers) {
    EXPECT_EQ(one.paths, followers[0].paths);
    EXPECT_LT(one.answers, 10 + 100 * took) << kFiles / took << " events a second";
  }
  EXPECT_EQ(std::set(followers[0].paths.begin(), followers[0].paths.end()).size(), std::size_t{kFiles});
  const auto answers = static_cast<std::size_t>(kFollowers * followers[0].answers);
  EXPECT_LT(payloads.size(), answers / 4) << "of " << answers << " answers";
}

TEST_F(MasterEventsTest, B3NoEventIsMissedOverCrashesAndCheckpoints) {
  kill_master();
  settings.checkpoint_after = 4096;
  ASSERT_TRUE(start_master());
  EventPosition at;
  std::vector<std::string> seen, expected;
  for (int life = 0; life < 8; ++life) {
    for (int i = 0; i < 30; ++i) {
      const std::string path = fmt::format("/{}-{}", life, i);
      if (!call(bus::CreateFile{path})) continue;
      expected.push_back("file.created " + path);
    }
    if (life % 2 == 0) {
      for (std::string& text : read(at, life == 2 ? 1 : 1 << 20)) seen.push_back(std::move(text));
    }
    world.clock.run_for(std::chrono::milliseconds(700 * life));
    kill_master(life % 3 == 0);
    ASSERT_TRUE(start_master());
  }
  for (std::string& text : read(at)) seen.push_back(std::move(text));
  EXPECT_EQ(seen, expected);
  EventPosition from_the_beginning;
  EXPECT_EQ(read(from_the_beginning), expected);
}

TEST_F(MasterEventsTest, AnEntryMayBeSplitBetweenAnswers) {
  ASSERT_TRUE(call(bus::MakeDirectory{"/a/b/c/d", true}));
  EventPosition at;
  EXPECT_THAT(read(at, 1),
              ElementsAre("dir.created /a", "dir.created /a/b", "dir.created /a/b/c", "dir.created /a/b/c/d"));
}

TEST_F(MasterEventsTest, AcknowledgementsMoveACursorOnlyForwards) {
  make_file("/1");
  const EventPosition one = call(bus::SetCursor{"c", ReadFrom::now}).value().at;
  make_file("/2");
  kill_master(true);
  ASSERT_TRUE(start_master());
  ReadEvents ask{.from = ReadFrom::cursor, .name = "c", .wait_ms = 0};
  const ReadEvents::Reply later = call_until_ok(ask).value();
  EXPECT_THAT(texts(later), ElementsAre("file.created /2"));
  EXPECT_EQ(call(bus::SetCursor{"c", ReadFrom::position, later.next, true}).value().at, later.next);
  EXPECT_EQ(call(bus::SetCursor{"c", ReadFrom::position, one, true}).value().at, later.next) << "a late copy";
  EXPECT_EQ(call(bus::SetCursor{"c", ReadFrom::position, one}).value().at, one) << "an operator may move it back";
  EXPECT_EQ(call(bus::ListCursors{}).value().cursors.at(0).name, "c");
  ASSERT_TRUE(call(bus::RemoveCursor{"c"}));
  EXPECT_EQ(call(ask).error().code, Code::not_found);
  EXPECT_EQ(call(bus::SetCursor{"a\nb"}).error().code, Code::invalid_argument);
}

TEST_F(MasterEventsTest, ACursorBelongsToItsFirstPath) {
  const auto acknowledge = [this](const std::string& path) {
    return call(bus::SetCursor{.name = "c", .from = ReadFrom::now, .advance = true, .path = path});
  };
  ASSERT_TRUE(call(bus::SetCursor{"c", ReadFrom::now}));
  ASSERT_TRUE(acknowledge("/yard/"));
  ASSERT_TRUE(acknowledge("")) << "an older client";
  kill_master(true);
  ASSERT_TRUE(start_master());
  EXPECT_EQ(call_until_ok(bus::ListCursors{}).value().cursors.at(0).path, "/yard");
  EXPECT_EQ(acknowledge("/").error().code, Code::already_exists);
  EXPECT_EQ(call(bus::SetCursor{.name = "c", .from = ReadFrom::now, .path = "/gate"}).error().code,
            Code::already_exists);
  EXPECT_TRUE(acknowledge("/yard"));
}

TEST_F(MasterEventsTest, AMissingOrForeignPositionIsAnError) {
  kill_master();
  settings.events_kept = settings.events_kept_for_cursors = 0;
  ASSERT_TRUE(start_master());
  ASSERT_TRUE(call(bus::SetCursor{"old", ReadFrom::beginning}));
  for (int file = 0; file < 40; ++file) {
    // Old events are dropped in whole files.
    for (int i = 0; i < 40; ++i) make_file(fmt::format("/{}{}-{}", std::string(250, 'x'), file, i));
  }
  ASSERT_TRUE(call(bus::Checkpoint{}));
  kill_master();
  ASSERT_TRUE(start_master());
  ASSERT_TRUE(call_until_ok(bus::ListCursors{}));
  ASSERT_TRUE(wait([&] { return call(bus::ListCursors{}).value().cursors.at(0).lapsed; }));
  ReadEvents ask{.after = {1, 3, 0}, .wait_ms = 0};
  const Error lapsed = call(ask).error();
  EXPECT_EQ(lapsed.code, Code::events_lapsed);
  EXPECT_THAT(lapsed.message, testing::HasSubstr(call(bus::ListCursors{}).value().oldest.text()));
  ask.after = {1, 1'000'000, 0};
  EXPECT_EQ(call(ask).error().code, Code::conflict);
}

TEST_F(MasterEventsTest, ListenersGetNoticesAndTheEndOfTheLog) {
  kill_master();
  settings.listen.events = "sim://master.events";
  ASSERT_TRUE(start_master());
  std::vector<std::string> heard;
  std::uint64_t head = 0;
  auto hear = [&](const bus::Address&, const std::string& topic, bus::Notice notice) {
    if (topic == "@head") {
      head = notice.event.index;
    } else {
      heard.push_back(topic + " " + notice.event.kind);
    }
  };
  ASSERT_TRUE(client->subscribe<bus::Notice>("sim://master.events", "/a", hear));
  ASSERT_TRUE(client->subscribe<bus::Notice>("sim://master.events", "@head", hear));
  make_file("/b");
  make_file("/a");
  ASSERT_TRUE(call(bus::Rename{"/b", "/a2"}));
  ASSERT_TRUE(wait([&] { return heard.size() == 2 && head >= 3; }));
  EXPECT_THAT(heard, ElementsAre("/a file.created", "/a2 file.renamed"));
}

// Otherwise a listener could learn of a file that a mount still reports as missing.
TEST_F(MasterEventsTest, NoticesWaitForASubtreeLease) {
  kill_master();
  settings.listen.events = "sim://master.events";
  ASSERT_TRUE(start_master());
  add_servers(1);
  world.platter.set_faults({.latency_min = 1us, .latency_max = 1us, .sync_fixed = 10us});
  world.network.set_faults({.delay_min = 50us, .delay_max = 51us, .slow = 0});
  std::vector<Instant> heard;
  const auto hear = [&](const bus::Address&, const std::string&, bus::Notice) { heard.push_back(world.clock.now()); };
  ASSERT_TRUE(client->subscribe<bus::Notice>("sim://master.events", "/a", hear));
  world.clock.run_for(6s);
  const Instant asked = world.clock.now();
  ASSERT_FALSE(call(bus::MountLook{.path = "/", .lease = {.mount = 1}})->lease.subtrees.empty());
  make_file("/a");
  ASSERT_TRUE(wait([&] { return !heard.empty(); }));
  EXPECT_GE(heard.front() - asked, 20ms);
  const Instant unleased = world.clock.now();
  make_file("/a2");
  ASSERT_TRUE(wait([&] { return heard.size() == 2; }));
  EXPECT_LT(heard.back() - unleased, 10ms);
}

// Notices follow from soft state: subscribers get them, but no log has them.
TEST_F(MasterEventsTest, ListenersGetNoticesOfUnderReplicatedChunks) {
  kill_master();
  settings.listen.events = "sim://master.events";
  settings.suspect_after = 1s;
  settings.lost_after = 3s;
  settings.heartbeat = 300ms;
  ASSERT_TRUE(start_master());
  add_servers(3);
  std::vector<std::string> heard;
  auto hear = [&](const bus::Address&, const std::string&, bus::Notice notice) {
    if (notice.event.index == 0 && notice.event.handle.value != 0)
      heard.push_back(notice.event.kind + " " + notice.event.path);
  };
  ASSERT_TRUE(client->subscribe<bus::Notice>("sim://master.events", "/a", hear));
  const InodeId file = make_file("/a");
  ASSERT_TRUE(call(bus::LocateForWrite{file, 0, {}}));
  servers[0]->die();
  ASSERT_TRUE(wait([&] { return !heard.empty(); }, 60s));
  servers[0]->live();
  ASSERT_TRUE(wait([&] { return heard.size() > 1; }, 120s));
  EXPECT_THAT(heard, ElementsAre("chunk.under_replicated /a", "chunk.whole /a"));
}

TEST_F(MasterEventsTest, ServersThatAreLostAndComeBackAreInTheLog) {
  kill_master();
  settings.suspect_after = 1s;
  settings.lost_after = 3s;
  settings.heartbeat = 300ms;
  ASSERT_TRUE(start_master());
  add_servers(1);
  servers[0]->die();
  EventPosition at;
  bus::EventFilter filter{.kinds = {"server."}};
  std::vector<std::string> seen;
  auto look = [&](std::size_t count) {
    return wait([&] {
      for (std::string& text : read(at, 1 << 20, filter)) seen.push_back(std::move(text));
      return seen.size() >= count;
    });
  };
  ASSERT_TRUE(look(2));
  servers[0]->live();
  ASSERT_TRUE(look(3));
  kill_master();
  ASSERT_TRUE(start_master());
  world.clock.run_for(10s);
  look(4);
  EXPECT_THAT(seen, ElementsAre("server.joined ", "server.lost ", "server.back "))
      << "a restart of the master makes no event";
}

}  // namespace
}  // namespace gfs::master
