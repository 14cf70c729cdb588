// Reports from primaries update file sizes and directory usage, and produce events, without any report from the writer.
#include "base/mutant.h"
#include "bus/codec/codec.h"
#include "bus/messages/client/group.h"
#include "bus/messages/client/inode.h"
#include "bus/messages/client/policy.h"
#include "bus/messages/cluster/written_chunks.h"
#include "bus/messages/events.h"
#include "tests/master/master_fixture.h"

namespace gfs::master {
namespace {

using bus::ReportWritten;
using testing::ElementsAre;
using testing::IsEmpty;

class MasterWrittenTest : public ChunksTest {
 protected:
  MasterWrittenTest() {
    add_servers(3);
    EXPECT_TRUE(call(bus::MakeDirectory{"/a"}));
    file = make_file("/a/f");
    layout = locate(file).value();
  }

  // The chunks that have to be reported again.
  std::vector<ChunkHandle> report(FakeServer& from, std::vector<ReportWritten::Written> chunks,
                                  std::optional<std::int64_t> now_ms = {}) {
    ReportWritten ask{from.id, from.session_now, std::move(chunks), now_ms.value_or(from.master_ms)};
    Result<ReportWritten::Reply> reply =
        world.clock.run(from.endpoint().call(bus::Peer::at(kMasterAddress), std::move(ask)));
    EXPECT_TRUE(reply) << reply.error().text();
    return reply ? reply->again : std::vector<ChunkHandle>();
  }
  std::vector<ChunkHandle> report(std::vector<ReportWritten::Written> chunks) {
    return report(server(layout.primary), std::move(chunks));
  }
  std::uint64_t size() { return call(bus::Stat{"/a/f"}).value().size; }
  // The events of files since the last call.
  std::vector<std::string> events() {
    bus::ReadEvents ask{.after = seen, .filter = {.kinds = {"file."}}, .wait_ms = 0};
    const bus::ReadEvents::Reply reply = call(ask).value();
    seen = reply.next;
    std::vector<std::string> kinds;
    if (reply.count == 0) return kinds;
    for (const bus::Event& event : bus::decode<bus::EventList>(reply.payload)->events) kinds.push_back(event.kind);
    return kinds;
  }

  InodeId file;
  bus::ChunkLayout layout;
  bus::EventPosition seen;
};

TEST_F(MasterWrittenTest, FileOfADeadWriterGetsItsSize) {
  EXPECT_THAT(events(), ElementsAre("file.created"));
  EXPECT_THAT(report({{layout.handle, 90}}), IsEmpty());
  EXPECT_EQ(size(), 100u) << "as the primary says now";
  EXPECT_THAT(server(layout.primary).synced, ElementsAre(layout.handle));
  EXPECT_EQ(call(bus::GetPolicy{"/a"})->bytes, 100u);
  EXPECT_THAT(events(), ElementsAre("file.grown"));
  const std::uint64_t index = call(bus::ClusterStatus{})->index;
  EXPECT_THAT(report({{layout.handle, 100}, {{999}, 5}}), IsEmpty());
  EXPECT_THAT(report(secondary(layout), {{layout.handle, 500}}), IsEmpty()) << "it is not the primary";
  EXPECT_EQ(call(bus::ClusterStatus{})->index, index) << "nothing new, so no entry in the log";
}

TEST_F(MasterWrittenTest, AGroupPassesOnlySyncedRecords) {
  bus::TakeRecords ask{.inode = file, .group = "workers"};
  ask.generation = call(ask)->generation;
  ask.range = {0, 150};
  EXPECT_FALSE(call(ask)->taken);
  ask.range = {0, 80};
  EXPECT_TRUE(call(ask)->taken);
  EXPECT_EQ(size(), 100u);
}

TEST_F(MasterWrittenTest, RecordsThatWereReadBeforeALossAreNotTaken) {
  bus::TakeRecords ask{.inode = file, .group = "workers"};
  const bus::TakeRecords::Reply group = call(ask).value();
  ask.generation = group.generation;
  ask.loss_stamp = group.loss_stamp - 1;
  ask.range = {0, 80};
  EXPECT_FALSE(call(ask)->taken);
  EXPECT_EQ(size(), 100u);
  EXPECT_FALSE(call(ask)->taken) << "also without a commit of the size";
}

TEST_F(MasterWrittenTest, AGroupBeyondTheEndMovesBack) {
  bus::TakeRecords ask{.inode = file, .group = "workers"};
  ask.generation = call(ask)->generation;
  {
    const ScopedMutant older_release("queue_taken_before_sync");
    ask.range = {0, 150};
    ASSERT_TRUE(call(ask)->taken);
  }
  ask.range = {};
  ask.done = {0};
  ASSERT_EQ(call(ask)->frontier, 150u);
  restart_master();
  world.clock.run_for(10s);
  EXPECT_EQ(call(bus::ListGroups{})->groups.at(0).frontier, 100u);
  EXPECT_EQ(size(), 100u);
}

TEST_F(MasterWrittenTest, OverwrittenBytesAreOneEventForTheFile) {
  const bus::ChunkLayout next = locate(file, 1).value();
  ASSERT_TRUE(call(bus::SetSize{file, 2 * settings.chunk_size, true, bus::SetSize::kNowhere, true}));
  EXPECT_THAT(events(), ElementsAre("file.created", "file.grown", "file.complete"));
  const std::int64_t then = server(layout.primary).master_ms;
  world.clock.run_for(1s);
  EXPECT_THAT(report({{layout.handle, 0, then - 5, true}}), IsEmpty());
  EXPECT_THAT(events(), IsEmpty()) << "its writer reported the file afterwards";
  report({{layout.handle, 0, then + 5, false}, {next.handle, 0, then + 6, false}});
  EXPECT_THAT(events(), ElementsAre("file.changed"));
  world.clock.run_for(1s);
  report({{layout.handle, 0, then + 7, true}});
  EXPECT_THAT(events(), IsEmpty());
}

// A mount sets the mtime of every file that it writes.
TEST_F(MasterWrittenTest, ASyncedOverwriteIsNoticedAlthoughTheMtimeWasSet) {
  world.clock.run_for(5s);  // the servers learn the master's time
  ASSERT_TRUE(call(bus::SetSize{file, 100, true, bus::SetSize::kNowhere, true}));
  ASSERT_TRUE(call(bus::SetAttributes{"/a/f", {.mtime_ms = 5000}}));
  events();
  const std::int64_t then = server(layout.primary).master_ms;
  world.clock.run_for(10s);
  report({{layout.handle, 0, then - 5, true}});
  EXPECT_THAT(events(), IsEmpty()) << "its writer reported the file afterwards";
  report({{layout.handle, 0, then + 5000, true}});
  EXPECT_THAT(events(), ElementsAre("file.changed"));
  EXPECT_EQ(call(bus::Stat{"/a/f"})->mtime_ms, 5000);
  report({{layout.handle, 0, then + 5000, true}});
  EXPECT_THAT(events(), IsEmpty());
}

TEST_F(MasterWrittenTest, AClockThatIsAheadDoesNotMakeAnOverwriteUnreported) {
  world.clock.run_for(5s);
  FakeServer& primary = server(layout.primary);
  const std::int64_t then = primary.master_ms;
  ASSERT_TRUE(call(bus::SetSize{file, 100, true, 0, true}));
  ASSERT_TRUE(call(bus::SetAttributes{"/a/f", {.mtime_ms = 5000}}));
  events();
  world.clock.run_for(10s);
  report(primary, {{layout.handle, 0, then + 5000, true}}, then + 20'000);
  EXPECT_THAT(events(), IsEmpty()) << "the server has not heard from this leader yet";
}

TEST_F(MasterWrittenTest, OldReportMakesNoTruncatedFileLonger) {
  ASSERT_TRUE(call(bus::SetSize{file, 100}));
  ASSERT_TRUE(call(bus::Truncate{"/a/f", 10}));
  EXPECT_THAT(report({{layout.handle, 100}}), IsEmpty());
  EXPECT_EQ(size(), 10u);

  // The file is truncated while the master asks for the length.
  server(layout.primary).length_takes = 500ms;
  std::optional<std::vector<ChunkHandle>> again;
  TaskGroup group;
  ReportWritten ask{layout.primary, server(layout.primary).session_now, {{layout.handle, 100}}};
  group.spawn(server(layout.primary).endpoint().call(bus::Peer::at(kMasterAddress), std::move(ask)),
              [&](Result<ReportWritten::Reply> reply) { again = reply.value().again; });
  world.clock.run_for(100ms);
  ASSERT_TRUE(call(bus::Truncate{"/a/f", 5}));
  ASSERT_TRUE(wait([&] { return again.has_value(); }));
  EXPECT_THAT(*again, ElementsAre(layout.handle));
  EXPECT_EQ(size(), 5u);
}

TEST_F(MasterWrittenTest, OlderClientsAreUnderstood) {
  const RequestId again = request(1);
  ASSERT_TRUE(call(bus::SetSize{file, 100}, again));
  ASSERT_TRUE(call(bus::SetSize{file, 100}, again)) << "the same request, though the file has grown since";
  EXPECT_THAT(events(), ElementsAre("file.created", "file.grown"));
  ASSERT_TRUE(call(bus::SetSize{file, 100}));
  EXPECT_THAT(events(), ElementsAre("file.changed")) << "it does not say where it wrote";
  ASSERT_TRUE(call(bus::SetSize{file, 100, true, bus::SetSize::kNowhere}));
  EXPECT_THAT(events(), IsEmpty());
  ASSERT_TRUE(call(bus::SetSize{file, 200, true, 99}));
  EXPECT_THAT(events(), ElementsAre("file.changed", "file.grown"));
}

// All processes died, so no primary knows that it has to report the chunk.
TEST_F(MasterWrittenTest, ChunkThatMayBeLongerIsMadeActiveAfterARestart) {
  restart_master();
  const std::size_t before = orders();
  ASSERT_TRUE(wait([&] { return orders() > before; }));
  EXPECT_EQ(server(layout.primary).configured.back().handle, layout.handle);
  world.clock.run_for(30s);
  EXPECT_LE(orders(), before + 2) << "once is enough, whatever its primary reports";
}

struct RemovalDuringTruncation : MasterWrittenTest {
  Result<bus::FileInfo> truncate_beside(bus::Remove removal) {
    EXPECT_TRUE(call(bus::SetSize{file, 100}));
    server(layout.primary).truncate_takes = 500ms;
    std::optional<Result<bus::FileInfo>> cut;
    TaskGroup group;
    group.spawn(client->call(bus::Peer::at(kMasterAddress), bus::Truncate{"/a/f", 10}),
                [&](Result<bus::FileInfo> reply) { cut = std::move(reply); });
    world.clock.run_for(100ms);
    EXPECT_TRUE(call(std::move(removal)));
    EXPECT_TRUE(wait([&] { return cut.has_value(); }));
    return cut.value();
  }
};

TEST_F(RemovalDuringTruncation, TheFileIsTruncatedInTheTrash) {
  ASSERT_TRUE(truncate_beside({.path = "/a/f"}));
  EXPECT_EQ(call(bus::StatInode{file}).value().size, 10U);
}

TEST_F(RemovalDuringTruncation, TruncationThatCutBytesIsNeverDenied) {
  const Result<bus::FileInfo> cut = truncate_beside({.path = "/a/f", .now = true});
  ASSERT_FALSE(cut);
  EXPECT_EQ(cut.error().outcome(), Outcome::may_have_happened) << cut.error().text();
  EXPECT_EQ(call(bus::Truncate{"/a/f", 10}).error().outcome(), Outcome::did_not_happen);
}

}  // namespace
}  // namespace gfs::master
