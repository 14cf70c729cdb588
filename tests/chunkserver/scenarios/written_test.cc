// Servers recover the committed length of a chunk after forgetting it, and report modified chunks to the master.
#include <gmock/gmock.h>

#include "base/mutant.h"
#include "bus/codec/codec.h"
#include "bus/envelope.h"
#include "tests/chunkserver/server_fixture.h"

namespace gfs::chunkserver {
namespace {

class WrittenScenario : public ServerTest {
 protected:
  static Settings forgetful() {
    Settings settings;
    settings.commit_marks = 1;
    return settings;
  }
  // Evicts the commit mark by appending to another chunk, because each member keeps only one mark.
  void forget(std::vector<int> members) {
    for (int member : members) master.members[chunk].push_back(id_of(member));
    const ChunkHandle wanted = std::exchange(chunk, ChunkHandle{chunk.value + 1});
    ASSERT_TRUE(configure(1, members, true));
    ASSERT_TRUE(append(members.front(), 1, "other"));
    chunk = wanted;
  }
  // Waits for the next report of the chunk, and returns it.
  std::optional<bus::ReportWritten::Written> reported() {
    const std::size_t before = master.written.size();
    if (!until([&] { return master.written.size() > before; }, 70s)) return std::nullopt;
    return master.written.back();
  }
};

TEST_F(WrittenScenario, I20ForgottenCommitIsFoundOutAgain) {
  start(3, forgetful());
  ASSERT_TRUE(configure(1, {0, 1, 2}, true));
  ASSERT_TRUE(append(0, 1, "four"));
  forget({0, 1, 2});
  for (int server : {0, 1, 2}) EXPECT_EQ(read(server, 1), "four") << "server " << server;
  ASSERT_TRUE(append(0, 1, "more"));
  for (int server : {0, 1, 2}) EXPECT_EQ(read(server, 1), "fourmore") << "server " << server;
}

TEST_F(WrittenScenario, I20RestartedSecondaryFindsOutWhatIsCommitted) {
  start(2);
  ASSERT_TRUE(configure(1, {0, 1}, true));
  ASSERT_TRUE(append(0, 1, "four"));
  master.members[chunk] = {id_of(0), id_of(1)};
  restart(1);
  EXPECT_EQ(read(1, 1), "four");
}

TEST_F(WrittenScenario, AnAcknowledgedAppendIsReadableAlthoughTheReplyToAnEarlierOneWasLost) {
  start(2);
  ASSERT_TRUE(configure(1, {0, 1}, true));
  network.set_message_faults([](const std::string&, const std::string&, const bus::Frames& frames) {
    const Result<bus::Envelope> envelope = bus::decode<bus::Envelope>(frames.envelope);
    return bus::SimNetwork::Odds{.loss = envelope && envelope->type == bus::MessageType::reply ? 1.0 : 0.0};
  });
  TaskGroup group;
  group.spawn(append_as({ClientId::random(random), 1}, 0, 1, "one"), [](const Result<bus::AppendChunk::Reply>&) {});
  world.run_for(100ms);
  network.set_message_faults({});
  ASSERT_TRUE(append(0, 1, "two"));
  for (int server : {0, 1}) EXPECT_EQ(read(server, 1), "onetwo") << "server " << server;
}

TEST_F(WrittenScenario, I19ForgottenCommitIsNotGuessed) {
  start(3, forgetful());
  ASSERT_TRUE(configure(1, {0, 1, 2}, true));
  ASSERT_TRUE(append(0, 1, "four"));
  nodes[2]->kill();
  EXPECT_FALSE(append(0, 1, "more")) << "it is on two of three members";
  forget({0, 1});
  for (int server : {0, 1}) EXPECT_EQ(read(server, 1), "four") << "server " << server;
  forget({0, 1});
  ScopedMutant bug("forgotten_marks_guessed");
  EXPECT_EQ(read(1, 1), "fourmore");
}

TEST_F(WrittenScenario, MasterHearsOfChunksThatWereWrittenTo) {
  start(2);
  ASSERT_TRUE(configure(1, {0, 1}, true));
  ASSERT_TRUE(write({0, 1}, 1, 0, "hello"));
  auto report = reported();
  ASSERT_TRUE(report);
  EXPECT_EQ(report->handle, chunk);
  EXPECT_EQ(report->length, 5u);
  EXPECT_EQ(report->overwritten_ms, 0) << "nothing was there before";

  ASSERT_TRUE(write({0, 1}, 1, 1, "ipp"));
  report = reported();
  ASSERT_TRUE(report);
  EXPECT_EQ(report->length, 5u);
  EXPECT_NEAR(report->overwritten_ms, master.now_ms - 10'000, 4000);
  EXPECT_FALSE(report->synced);

  ASSERT_TRUE(write({0, 1}, 1, 0, "H"));
  ASSERT_TRUE(sync(0, 1));
  report = reported();
  ASSERT_TRUE(report);
  EXPECT_TRUE(report->synced);
  world.run_for(3min);
  EXPECT_EQ(master.written.size(), 3u) << "one report for each pause";
}

TEST_F(WrittenScenario, AFailedOverwriteIsReportedWhenAResyncCompletesIt) {
  start(2);
  ASSERT_TRUE(configure(1, {0, 1}, true));
  ASSERT_TRUE(write({0, 1}, 1, 0, "hello"));
  ASSERT_TRUE(sync(0, 1));
  ASSERT_TRUE(reported());
  nodes[1]->kill();
  ASSERT_FALSE(write({0}, 1, 0, "J"));
  restart(1);
  ASSERT_TRUE(configure(2, {1, 0}, false));
  ASSERT_EQ(read(1, 2), "Jello");
  world.run_for(2s);
  EXPECT_NE(master.written.back().overwritten_ms, 0);
}

TEST_F(WrittenScenario, AnOverwriteIsNotDatedAheadOfTheMaster) {
  start(1);
  ASSERT_TRUE(configure(1, {0}, true));
  world.run_for(1min);  // the master's clock does not advance
  ASSERT_TRUE(write({0}, 1, 0, "hello"));
  ASSERT_TRUE(write({0}, 1, 0, "H"));
  EXPECT_NEAR(reported().value_or(bus::ReportWritten::Written{}).overwritten_ms, master.now_ms - 10'000, 4000);
}

TEST_F(WrittenScenario, AnOverwriteIsDatedByTheClockOfTheNextLeader) {
  start(1);
  ASSERT_TRUE(configure(1, {0}, true));
  master.written_again = 1;
  ASSERT_TRUE(write({0}, 1, 0, "hello"));
  ASSERT_TRUE(write({0}, 1, 0, "H"));
  master.now_ms -= 60'000;
  for (const std::int64_t age_ms : {10'000, 20'000})
    EXPECT_NEAR(reported().value_or(bus::ReportWritten::Written{}).overwritten_ms, master.now_ms - age_ms, 4000);
}

TEST_F(WrittenScenario, ReportIsRepeatedUntilTheMasterHasIt) {
  start(1);
  ASSERT_TRUE(configure(1, {0}, true));
  master.written_again = 2;
  ASSERT_TRUE(append(0, 1, "hello"));
  world.run_for(3min);
  EXPECT_EQ(master.written.size(), 3u);
}

}  // namespace
}  // namespace gfs::chunkserver
