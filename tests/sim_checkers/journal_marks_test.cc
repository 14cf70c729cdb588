// Which marks of database journals the leader sends immediately, and which share a request.
#include <gtest/gtest.h>

#include "bus/envelope.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "tests/sim_checkers/mount_fixture.h"

namespace gfs::sim::mounts {
namespace {

struct JournalMarks : MountFixture {
  void SetUp() override {
    MountFixture::SetUp();
    file = world.run(calls().open("db", Access::create_new), 60s).value();
    ASSERT_TRUE(world.run(write(file.get(), 0, 2 << 20), 60s));
    world.run_for(2s);
    scene.network.set_message_faults([this](const std::string&, const std::string& to, const bus::Frames& frames) {
      const Result<bus::Envelope> header = bus::decode<bus::Envelope>(frames.envelope);
      if (to != "cs0" || !header || header->kind != bus::MarkJournals::kind) return bus::SimNetwork::Odds{};
      ++requests;
      for (const bus::MarkJournals::Mark& mark : bus::decode<bus::MarkJournals>(frames.body)->marks)
        ends += mark.ended != 0 ? 1 : 0;
      return bus::SimNetwork::Odds{};
    });
  }
  void TearDown() override {
    scene.network.set_message_faults({});
    MountFixture::TearDown();
  }
  static Task<> write(Descriptor* to, std::uint64_t offset, std::size_t size) {
    co_await to->write(offset, std::string(size, 'x'));
    co_await to->sync();
  }
  Task<> commit(std::string name, std::uint64_t growths) {
    const OpenFile journal = co_await calls().open(name, Access::create_new);
    for (std::uint64_t i = 0; i < growths; ++i) co_await write(journal.get(), i * kPageSize, kPageSize);
    co_await write(journal.get(), 0, 12);
    co_await write(file.get(), 0, kPageSize);
    co_await journal->close();
    co_await calls().remove(name, false);
  }

  int requests = 0, ends = 0;
};

TEST_F(JournalMarks, ShortTransactionsNeedOneRequestEach) {
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(world.run(commit("db-journal", 1), 60s));
  EXPECT_EQ(requests, 5);
  EXPECT_EQ(ends, 4);
  world.run_for(101ms);
  EXPECT_EQ(ends, 5);
}

// A restore would apply a part of such a journal to a newer database.
TEST_F(JournalMarks, TheEndOfAnyOtherJournalIsSentImmediately) {
  ASSERT_TRUE(world.run(commit("db-journal", 2), 60s));
  EXPECT_EQ(ends, 1);
  ASSERT_TRUE(world.run(commit("db-wal", 1), 60s));
  EXPECT_EQ(ends, 2);
}

// SQLite keeps the journal in its mode PERSIST.
TEST_F(JournalMarks, AJournalThatIsUsedAgainIsMarkedImmediately) {
  const OpenFile journal = world.run(calls().open("db-journal", Access::create_new), 60s).value();
  for (const int expected : {1, 2}) {
    ASSERT_TRUE(world.run(write(journal.get(), 0, kPageSize), 60s));
    ASSERT_TRUE(world.run(write(file.get(), 0, kPageSize), 60s));
    EXPECT_EQ(requests, expected);
  }
  ASSERT_TRUE(world.run(journal->close(), 60s));
}

}  // namespace
}  // namespace gfs::sim::mounts
