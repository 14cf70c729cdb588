// Writes to servers that fail in every way: what is retried, under which id, and which error is final.
#include <algorithm>
#include <set>

#include "bus/flow/adaptive_window.h"
#include "client_cli/client/io/open_file.h"
#include "tests/client/fake_cluster.h"

namespace gfs::client::fake {
namespace {

using Writing = Cluster;

TEST_F(Writing, ReachesEveryMemberAndTheMasterGetsTheSize) {
  std::string content = some_bytes(3 * (1 << 20) + 12345);
  auto file = open();
  ASSERT_TRUE(run(file->append(Bytes::of(content))));
  Result<> closed = run(file->close());
  ASSERT_TRUE(closed) << closed.error().text();
  for (ChunkServer& server : servers) EXPECT_EQ(server.chunks[{100}], content);
  EXPECT_EQ(master.size, content.size());
  EXPECT_EQ(servers[0].synced.size(), 1u);
  EXPECT_EQ(run(file->append(Bytes::of("x"))).error().code, Code::invalid_argument) << "closed";
}

TEST_F(Writing, ASmallNewFileTakesFiveRequests) {
  ASSERT_TRUE(run(fs().stat("/f")));
  master.calls.clear();  // the first request needs a hello
  auto file = open(Filesystem::Open::create_new);
  ASSERT_TRUE(run(file->append(Bytes::of(some_bytes(4096)))));
  ASSERT_TRUE(run(file->close()));
  using Calls = std::map<std::string, int>;
  EXPECT_EQ(master.calls, (Calls{{"create", 1}, {"locate_for_write", 1}, {"set_size", 1}}));
  EXPECT_EQ(servers[0].calls, (Calls{{"write", 1}, {"sync", 1}}));
}

TEST_F(Writing, AWholeFileIsReadBackAfterItsChunkChangedVersion) {
  for (const bool lost : {false, true}) {
    std::shared_ptr<File> file = *run(fs().begin_file("/f"));
    ASSERT_TRUE(run(file->write(0, Bytes::of("before"))));
    ASSERT_TRUE(run(file->read(0, 1))) << "this sends the bytes, which a small file holds until then";
    // All members lose power and return, perhaps without the write. The next write leaves a hole in its place.
    ++master.version.value;
    if (lost) {
      for (ChunkServer& server : servers) server.chunks[{100}].clear();
    }
    ASSERT_TRUE(run(file->write(6, Bytes::of("after"))));
    const Result<> synced = run(file->sync());
    EXPECT_EQ(synced ? Code::ok : synced.error().code, lost ? Code::io_error : Code::ok);
  }
}

TEST_F(Writing, AWholeFileIsNotReadBackWithoutAFailure) {
  std::shared_ptr<File> file = *run(fs().begin_file("/f"));
  ASSERT_TRUE(run(file->append(Bytes::of(some_bytes(kChunk + 100)))));
  ASSERT_TRUE(run(file->sync()));
  for (ChunkServer& server : servers) EXPECT_EQ(server.calls["read"], 0);
}

TEST_F(Writing, TransientFaultsAreRetriedUnderOneId) {
  const Fault faults[] = {{Code::missing_data},   {Code::replica_failed}, {Code::replica_failed, true},
                          {Code::overloaded},     {Code::stale_version},  {Code::not_primary},
                          {Code::lease_lost},     {Code::unavailable},    {Code::ok, false, true},
                          {Code::ok, true, true}, {Code::no_space},       {Code::io_error, true}};
  auto file = open();
  std::uint64_t at = 0;
  for (const Fault& fault : faults) {
    servers[0].requests.clear();
    servers[0].faults["write"] = {fault};
    Result<> written = run(file->write(at, Bytes::of("hello")));
    ASSERT_TRUE(written) << name_of(fault.code) << ": " << written.error().text();
    ASSERT_EQ(servers[0].requests.size(), 2u) << name_of(fault.code);
    EXPECT_EQ(servers[0].requests[0], servers[0].requests[1]) << name_of(fault.code);
    at += 5;
  }
  for (const auto& [id, times] : servers[0].times) EXPECT_EQ(times, 1) << id.text();
  EXPECT_EQ(servers[1].chunks[{100}].size(), at);
}

TEST_F(Writing, DefiniteErrorsAreNotRetried) {
  for (Code code : {Code::corrupt, Code::invalid_argument, Code::not_allowed}) {
    auto file = open();
    int before = servers[0].calls["write"];
    servers[0].faults["write"] = {{code}};
    Result<> written = run(file->write(0, Bytes::of("hello")));
    ASSERT_FALSE(written);
    EXPECT_EQ(written.error().code, code);
    EXPECT_EQ(servers[0].calls["write"], before + 1);
    EXPECT_TRUE(mentions(written.error(), servers[0].control)) << written.error().text();
  }
}

TEST_F(Writing, AWriteToAFullDiskWaitsForSpace) {
  auto file = open();
  servers[0].faults["write"] = {{Code::no_space}, {Code::no_space}, {Code::no_space}};
  EXPECT_TRUE(run(file->write(0, Bytes::of("hello"))));
  EXPECT_EQ(master.calls["locate_for_write"], 4);
}

TEST_F(Writing, ADiskThatStaysFullIsReportedAtTheDeadline) {
  auto file = open();
  servers[0].faults["write"].assign(1000, {Code::no_space});
  Result<> written = run(file->write(0, Bytes::of("hello")));
  ASSERT_FALSE(written);
  EXPECT_EQ(written.error().code, Code::no_space);
}

TEST_F(Writing, AnEarlierUnknownTryKeepsTheOutcomeOpen) {
  auto file = open();
  servers[0].faults["write"] = {{Code::replica_failed, true}, {Code::corrupt}};
  Result<> written = run(file->write(0, Bytes::of("hello")));
  ASSERT_FALSE(written);
  EXPECT_EQ(written.error().code, Code::replica_failed) << written.error().text();
  EXPECT_EQ(written.error().outcome(), Outcome::may_have_happened);
}

TEST_F(Writing, MovesToTheNewConfigurationWhenThePrimaryDies) {
  auto file = open();
  ASSERT_TRUE(run(file->write(0, Bytes::of("before"))));
  kill(servers[0]);
  Instant death = world.now();
  master.on_failed = [&] {
    if (world.now() < death + 3s) return;  // its heartbeat is not overdue yet
    master.members = {&servers[1], &servers[2]};
    master.version = {2};
  };
  Result<> written = run(file->write(6, Bytes::of(" after")));
  ASSERT_TRUE(written) << written.error().text();
  EXPECT_EQ(servers[2].chunks[{100}], "before after");
  Result<> synced = run(file->sync());
  ASSERT_TRUE(synced) << synced.error().text();
  EXPECT_EQ(servers[1].synced, std::set<Version>{{2}});
}

TEST_F(Writing, ReportsAnUnreachablePrimaryToTheMaster) {
  auto file = open();
  ASSERT_TRUE(run(file->write(0, Bytes::of("before"))));
  kill(servers[0]);
  master.reported_unreachable.clear();
  master.on_failed = [&] {
    if (std::ranges::count(master.reported_unreachable, servers[0].id) == 0) return;
    master.members = {&servers[1], &servers[2]};
    master.version = {2};
  };
  Instant start = world.now();
  Result<> written = run(file->write(6, Bytes::of(" after")));
  ASSERT_TRUE(written) << written.error().text();
  EXPECT_LE(world.now() - start, 1s) << "the master checks the server at once";
}

// The primary gets requests but no pushed bytes: its link loses large messages.
TEST_F(Writing, P19_APrimaryThatGetsNoBytesIsReplaced) {
  auto file = open();
  ASSERT_TRUE(run(file->write(0, Bytes::of("before"))));
  servers[0].faults["write"] = std::deque<Fault>(1000, {Code::missing_data});
  master.reported_unreachable.clear();
  master.on_failed = [&] {
    if (std::ranges::count(master.reported_unreachable, servers[0].id) == 0) return;
    master.members = {&servers[1], &servers[0], &servers[2]};
    master.version = {2};
  };
  servers[0].calls.clear();
  Result<> written = run(file->write(6, Bytes::of(" after")));
  ASSERT_TRUE(written) << written.error().text();
  EXPECT_EQ(servers[0].calls["write"], 3) << "each of the three members was the first hop once";
  EXPECT_EQ(servers[1].calls["write"], 1);
}

TEST_F(Writing, ThatPrimaryIsReplacedInTimeAfterLatePushes) {
  auto file = open();
  const Bytes piece = Bytes::of(some_bytes(bus::AdaptiveWindow::kLeast));
  push_through_proxy(piece.size() / 16'000);
  ASSERT_TRUE(run(file->write(0, piece)));
  push_through_proxy(1 << 20);
  proxy_idle_at = {};
  servers[0].faults["write"] = std::deque<Fault>(1000, {Code::missing_data});
  master.reported_unreachable.clear();
  master.on_failed = [&] {
    if (std::ranges::count(master.reported_unreachable, servers[0].id) == 0) return;
    master.members = {&servers[1], &servers[0], &servers[2]};
    master.version = {2};
  };
  const Instant start = world.now();
  const Result<> written = run(file->write(piece.size(), piece));
  ASSERT_TRUE(written) << written.error().text();
  EXPECT_LT(world.now() - start, settings.deadline * 2 / 3) << "a real replacement needs some seconds";
}

// The bytes look lost while they wait in the proxy, and each copy of them delays the later pieces.
struct WritingThroughAProxy : Cluster, testing::WithParamInterface<std::size_t> {};

TEST_P(WritingThroughAProxy, CopiesOfLateBytesDoNotFillASlowLink) {
  master.members.resize(GetParam());
  push_through_proxy(80);
  const std::string content = some_bytes(2 << 20);
  const std::shared_ptr<File> file = run(fs().begin_file("/f", 3)).value();
  const Result<> written = run(file->append(Bytes::of(content)));
  ASSERT_TRUE(written) << written.error().text();
  const Result<> synced = run(file->sync());
  ASSERT_TRUE(synced) << synced.error().text();
  EXPECT_TRUE(servers[0].chunks[{100}] == content);
  EXPECT_LT(proxied_bytes, 2 * content.size());
}

INSTANTIATE_TEST_SUITE_P(Replicas, WritingThroughAProxy, testing::Values(1, 3));

// For the file, a copy replaces a chunk that is shared with a snapshot: another chunk, with a lower version.
TEST_F(Writing, ContinuesInTheCopyOfASharedChunk) {
  master.version = {7};
  auto file = open();
  ASSERT_TRUE(run(file->write(0, Bytes::of("before"))));
  master.freeze();
  servers[0].requests.clear();
  ASSERT_TRUE(run(file->write(0, Bytes::of("after!"))));
  for (ChunkServer& server : servers) {
    EXPECT_EQ(server.chunks[{100}], "before");
    EXPECT_EQ(server.chunks[{1000}], "after!");
  }
  ASSERT_EQ(servers[0].requests.size(), 2u) << "refused, then at once in the copy";
  EXPECT_EQ(servers[0].requests[0], servers[0].requests[1]);
  ASSERT_TRUE(run(file->write(6, Bytes::of("more"))));
  EXPECT_EQ(servers[0].requests.size(), 3u) << "the client knows the copy now";
  EXPECT_EQ(run(file->read(0, 10))->view(), "after!more");
  ASSERT_TRUE(run(file->sync()));
  EXPECT_EQ(servers[0].synced_chunks, std::vector<ChunkHandle>{{1000}});
}

TEST_F(Writing, FindsACopyThatAnotherClientCaused) {
  master.version = {7};
  auto file = open();
  ASSERT_TRUE(run(file->write(0, Bytes::of("before"))));
  master.freeze();
  master.copy(0);
  master.freeze();
  master.copy(0);
  ASSERT_TRUE(run(file->write(0, Bytes::of("after!"))));
  EXPECT_EQ(master.copied, 2u);
  EXPECT_EQ(servers[2].chunks[{1000}], "before");
  EXPECT_EQ(servers[2].chunks[{1001}], "after!");
}

TEST_F(Writing, AllPartsOfALongWriteFindTheCopy) {
  master.version = {7};
  std::string content = some_bytes(3 << 20);
  auto file = open();
  ASSERT_TRUE(run(file->write(0, Bytes::of(std::string(3 << 20, 'x')))));
  world.after(12ms, [&] { master.freeze(); });
  Result<> first, second;
  TaskGroup group;
  group.spawn<void>(file->write(0, Bytes::of(content)), [&](Result<> done) { first = std::move(done); });
  world.after(11ms, [&] {
    group.spawn<void>(file->write(0, Bytes::of(content)), [&](Result<> done) { second = std::move(done); });
  });
  world.run_for(5s);
  EXPECT_TRUE(first) << first.error().text();
  EXPECT_TRUE(second) << second.error().text();
  for (ChunkServer& server : servers) EXPECT_EQ(server.chunks[{1000}], content);
  EXPECT_EQ(master.copied, 1u);
}

// Five tries without an answer end a write, but only if all went to the same chunk.
TEST_F(Writing, ACopyCountsAsProgress) {
  master.version = {7};
  auto file = open();
  ASSERT_TRUE(run(file->write(0, Bytes::of("before"))));
  servers[0].faults["write"] = std::deque<Fault>(3, {.silent = true});
  settings.deadline = 60s;
  fs_.reset();
  file = open();
  world.after(12s, [&] {
    master.freeze();
    servers[0].faults["write"] = {{.silent = true}, {.silent = true}, {.silent = true}};
  });
  Result<> written = run(file->write(0, Bytes::of("after!")));
  ASSERT_TRUE(written) << written.error().text();
}

TEST_F(Writing, ASyncOfASharedChunkCopiesNothing) {
  auto file = open();
  ASSERT_TRUE(run(file->write(0, Bytes::of("before"))));
  master.freeze();
  world.run_for(settings.layout_age + 1s);
  ASSERT_TRUE(run(file->sync()));
  EXPECT_EQ(master.copied, 0u);
  EXPECT_EQ(servers[0].synced_chunks, std::vector<ChunkHandle>{{100}});
  EXPECT_EQ(master.size, 6u);
  // The primary in the layout for reading is no longer the primary: then the master is asked for one, as for a write.
  ASSERT_TRUE(run(file->write(0, Bytes::of("again!"))));
  world.run_for(settings.layout_age + 1s);
  servers[0].faults["sync"] = {{Code::not_primary}};
  int located = master.calls["locate_for_write"];
  ASSERT_TRUE(run(file->sync()));
  EXPECT_EQ(master.calls["locate_for_write"], located + 1);
}

// I13: a write of unknown outcome was given up, and others follow. If copies of it arrive late, they are below the
// floor.
TEST_F(Writing, I13EveryWriteCarriesTheLowestWantedSequence) {
  auto file = open();
  ASSERT_TRUE(run(file->write(0, Bytes::of("first"))));
  std::uint64_t first = servers[0].requests.back().sequence;
  EXPECT_EQ(servers[0].floors.back(), first) << "it is the only wanted write";
  servers[0].faults["write"] = std::deque<Fault>(100, {Code::ok, false, true});
  Result<> lost = run(file->write(0, Bytes::of("lost!")));
  ASSERT_FALSE(lost);
  EXPECT_EQ(lost.error().outcome(), Outcome::may_have_happened);
  std::uint64_t given_up = servers[0].requests.back().sequence;
  servers[0].faults.clear();
  ASSERT_TRUE(run(file->write(0, Bytes::of("later"))));
  EXPECT_GT(servers[0].floors.back(), given_up);
  EXPECT_EQ(servers[0].floors.back(), servers[0].requests.back().sequence);
}

TEST_F(Writing, TheFloorStaysBelowWritesInFlight) {
  auto file = open();
  servers[0].faults["write"] = {{Code::overloaded}};
  std::vector<Task<>> both;
  both.push_back(file->write(0, Bytes::of("one")));
  both.push_back(file->write(3, Bytes::of("two")));
  Result<std::vector<Result<>>> done = run(all_of(std::move(both)));
  for (Result<>& one : *done) EXPECT_TRUE(one);
  ASSERT_EQ(servers[0].floors.size(), 3u);
  std::uint64_t first = servers[0].requests.front().sequence;
  EXPECT_EQ(servers[0].floors, (std::vector<std::uint64_t>{first, first, first}));
  ASSERT_TRUE(run(file->write(kChunk, Bytes::of("another chunk"))));
  EXPECT_EQ(servers[0].floors.back(), servers[0].requests.back().sequence);
}

// One write is still being repeated, and the next one was given up. That one is above the floor, so later writes wait.
TEST_F(Writing, I13WaitsUntilTheFloorIsAboveGivenUpWrites) {
  auto file = open();
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(run(file->write(0, Bytes::of("first"))));  // all later ids are writes
  const std::uint64_t first = servers[0].requests.back().sequence;
  auto sent = [&](std::uint64_t sequence) {
    return std::ranges::find(servers[0].requests, sequence, &RequestId::sequence) != servers[0].requests.end();
  };
  std::optional<Result<>> repeated, later;
  TaskGroup group, given_up;
  servers[0].delayed = {first + 1, first + 2};
  group.spawn<void>(file->write(0, Bytes::of("older")), [&](Result<> done) { repeated = std::move(done); });
  given_up.spawn<void>(file->write(0, Bytes::of("given")));
  world.run_for(1s);
  ASSERT_TRUE(sent(first + 1) && sent(first + 2));
  given_up.cancel();
  group.spawn<void>(file->write(0, Bytes::of("later")), [&](Result<> done) { later = std::move(done); });
  world.run_for(3s);
  EXPECT_FALSE(sent(first + 3));
  servers[0].delayed = {first + 2};
  world.run_for(3s);
  ASSERT_TRUE(repeated && *repeated);
  ASSERT_TRUE(later && *later);
  EXPECT_EQ(servers[0].floors.back(), first + 3);
  EXPECT_EQ(servers[0].chunks[{100}], "later");

  // A write does not wait longer than its own deadline.
  servers[0].delayed = {first + 4, first + 5};
  group.spawn<void>(file->write(0, Bytes::of("older")));
  given_up.spawn<void>(file->write(0, Bytes::of("given")));
  world.run_for(1s);
  given_up.cancel();
  std::optional<Result<>> cut_off;
  group.spawn<void>(file->write(0, Bytes::of("newer")), [&](Result<> done) { cut_off = std::move(done); });
  for (int i = 0; i < 3 && !cut_off; ++i) world.run_for(settings.deadline / 2);
  ASSERT_TRUE(cut_off);
}

TEST_F(Writing, SyncSavesTheCurrentSizeOfTheChunks) {
  auto file = open();
  ASSERT_TRUE(run(file->write(0, Bytes::of("0123456789"))));
  ASSERT_TRUE(run(file->write(kChunk, Bytes::of("cut off"))));
  cut(5);
  Result<> synced = run(file->sync());
  ASSERT_TRUE(synced) << synced.error().text();
  EXPECT_EQ(master.size, 5u);
  EXPECT_EQ(master.chunk_count, 1u) << "a truncated chunk is not created again";
  EXPECT_EQ(master.calls["locate_for_write"], 0);
}

TEST_F(Writing, EndsInTimeWhenEverythingIsDead) {
  for (bool silent : {false, true}) {
    auto file = open();
    for (ChunkServer& server : servers) silent ? mute(server) : kill(server);
    Instant start = world.now();
    Result<> written = run(file->write(0, Bytes::of("hello")));
    ASSERT_FALSE(written);
    EXPECT_LE(world.now() - start, settings.deadline + 100ms);
    EXPECT_GE(world.now() - start, settings.deadline - 6s);
    EXPECT_TRUE(mentions(written.error(), servers[0].control)) << written.error().text();
    EXPECT_EQ(written.error().outcome(), silent ? Outcome::may_have_happened : Outcome::did_not_happen);
    all_well();
  }
}

TEST_F(Writing, SyncReportsEarlierFailuresOfAppends) {
  auto file = open();
  servers[0].faults["write"] = {{Code::corrupt}};
  ASSERT_TRUE(run(file->append(Bytes::of("lost"))));
  EXPECT_EQ(run(file->sync()).error().code, Code::corrupt);
  EXPECT_EQ(run(file->append(Bytes::of("more"))).error().code, Code::corrupt);
  EXPECT_EQ(run(file->close()).error().code, Code::corrupt);
  EXPECT_EQ(master.size, 0u);
}

TEST_F(Writing, TheNextSyncRepeatsAFailedOne) {
  auto file = open();
  ASSERT_TRUE(run(file->write(0, Bytes::of("hello"))));
  servers[0].faults["sync"] = {{Code::corrupt}};
  EXPECT_FALSE(run(file->sync()));
  EXPECT_EQ(master.calls["set_size"], 0);
  ASSERT_TRUE(run(file->sync()));
  EXPECT_EQ(master.size, 5u);
  EXPECT_EQ(servers[0].calls["sync"], 2);
  ASSERT_TRUE(run(file->sync()));
  EXPECT_EQ(servers[0].calls["sync"], 2) << "nothing new to force";
}

TEST_F(Writing, TellsTheMasterWhatItDidToTheFile) {
  has("hello, world");
  const auto last = [this] { return std::tuple(master.sizes.back().from, master.sizes.back().complete); };
  auto file = open();
  ASSERT_TRUE(run(file->write(7, Bytes::of("W"))));
  ASSERT_TRUE(run(file->write(4, Bytes::of("0"))));
  ASSERT_TRUE(run(file->sync()));
  EXPECT_EQ(last(), std::tuple(4, false));
  EXPECT_TRUE(master.sizes.back().has_from);
  ASSERT_TRUE(run(file->append(Bytes::of("!"))));
  ASSERT_TRUE(run(file->sync()));
  EXPECT_EQ(last(), std::tuple(bus::SetSize::kNowhere, false)) << "appends change no byte that was there";
  ASSERT_TRUE(run(file->close()));
  EXPECT_EQ(last(), std::tuple(bus::SetSize::kNowhere, true));
  EXPECT_EQ(master.sizes.size(), 3u);

  for (Filesystem::Open how : {Filesystem::Open::read, Filesystem::Open::write}) ASSERT_TRUE(run(open(how)->close()));
  EXPECT_EQ(master.sizes.size(), 3u) << "nothing was written";
  ASSERT_TRUE(run(open(Filesystem::Open::create_new)->close()));
  EXPECT_EQ(last(), std::tuple(bus::SetSize::kNowhere, true)) << "a new file is complete, even if it is empty";
}

TEST_F(Writing, ASizeThatCannotBeSavedDoesNotDenyTheWrites) {
  master.faults["set_size"] = {{Code::no_space}};
  auto file = open();
  ASSERT_TRUE(run(file->write(3, Bytes::of("hello"))));
  const Result<> closed = run(file->close());
  ASSERT_FALSE(closed);
  EXPECT_EQ(closed.error().outcome(), Outcome::may_have_happened) << closed.error().text();
  ASSERT_TRUE(run(file->close()));
  EXPECT_EQ(master.sizes.back().from, 3u) << "this was not reported before";
}

TEST_F(Writing, ASyncedFileThatWasRemovedCanBeClosed) {
  auto file = open();
  ASSERT_TRUE(run(file->write(3, Bytes::of("hello"))));
  ASSERT_TRUE(run(file->sync()));
  master.faults["set_size"] = {{Code::not_found}};
  const Result<> closed = run(file->close());
  EXPECT_TRUE(closed) << closed.error().text();
}

TEST_F(Writing, NeverHasMoreThanTheWindowInFlight) {
  settings.window = 2 << 20;
  auto file = open();
  for (ChunkServer& server : servers) server.faults["write"] = std::deque<Fault>(2, {Code::ok, false, true});
  std::string content = some_bytes(3 << 20);
  Task<> appending = file->append(Bytes::of(content));
  Instant start = world.now();
  ASSERT_TRUE(run(std::move(appending)));
  EXPECT_GE(world.now() - start, 4s) << "the third fragment waited until the first ones were retried";
  ASSERT_TRUE(run(file->close()));
  EXPECT_EQ(servers[2].chunks[{100}], content);
}

// A write without an answer uses two thirds of the window until the moment at which the append gives up.
TEST_F(Writing, SyncReportsAnAppendThatWasSentInPart) {
  settings.window = 3 << 19;
  settings.call_deadline = 7s;  // fewer time-outs than end a write by themselves
  const std::uint64_t size = 3 << 19;
  for (bool half_fits : {true, false}) {
    has(some_bytes(half_fits ? kChunk - (1 << 19) : kChunk - (1 << 20)));
    ASSERT_TRUE(run(open()->write(0, Bytes::of(some_bytes(1 << 19))))) << "this opens the window";
    auto file = open();
    ASSERT_TRUE(run(static_cast<OpenFile&>(*file).claim().cover(0))) << "so that both begin at the same moment";
    std::optional<Result<>> written, appended;
    TaskGroup group;
    servers[0].faults["write"] = {{Code::ok, false, true}};
    group.spawn<void>(file->write(2 * kChunk, Bytes::of(some_bytes(1 << 20))), [&](Result<> r) { written = r; });
    group.spawn<void>(file->append(Bytes::of(some_bytes(size))), [&](Result<> r) { appended = r; });
    world.run_for(1s);
    servers[0].faults["write"] = std::deque<Fault>(100, {Code::ok, false, true});
    world.run_for(settings.deadline);
    servers[0].faults.clear();
    ASSERT_TRUE(written && !*written && appended && !*appended);
    EXPECT_EQ(appended->error().code, half_fits ? Code::deadline : Code::overloaded) << appended->error().text();
    EXPECT_EQ(run(file->sync()).has_value(), !half_fits);
    EXPECT_EQ(run(file->close()).has_value(), !half_fits);
  }
}

TEST_F(Writing, ACreateWhoseAnswerWasLostIsDoneOnce) {
  master.faults["create"] = {{Code::ok, true, true}};
  Result<std::shared_ptr<File>> file = run(fs().open("/f", Filesystem::Open::create_new));
  ASSERT_TRUE(file) << file.error().text();
  ASSERT_EQ(master.requests.size(), 2u);
  EXPECT_EQ(master.requests[0], master.requests[1]);
  EXPECT_EQ(master.requests[0], fs().last_request());
}

TEST_F(Writing, AnExistingFileIsOpenedAfterACreateWithoutAnswer) {
  ASSERT_TRUE(run(fs().create("/f")));
  master.faults["create"] = {{Code::ok, true, true}};
  const Result<std::shared_ptr<File>> file = run(fs().open("/f", Filesystem::Open::create));
  EXPECT_TRUE(file) << file.error().text();
}

TEST_F(Writing, AMissingMasterIsReportedInTime) {
  kill(master);
  Instant start = world.now();
  Result<FileInfo> made = run(fs().create("/f"));
  ASSERT_FALSE(made);
  EXPECT_EQ(made.error().code, Code::unreachable);
  EXPECT_TRUE(mentions(made.error(), master.control));
  EXPECT_LE(world.now() - start, settings.deadline);
}

// A refusal takes 400 ms, so the deadline ends the second try.
TEST_F(Writing, AShortLastTryDoesNotHideThatTheMasterIsDown) {
  kill(master);
  network.set_faults({.delay_min = 200ms, .delay_max = 200ms, .slow = 0});
  settings.deadline = 600ms;
  const Result<FileInfo> made = run(fs().create("/f"));
  ASSERT_FALSE(made);
  EXPECT_EQ(made.error().code, Code::unreachable) << made.error().text();
  EXPECT_TRUE(made.error().message.contains("connection refused (after 2 tries)")) << made.error().text();
}

TEST_F(Writing, AChangeThatTimesOutInAShortLastTryMayHaveHappened) {
  settings.deadline = 600ms;
  ASSERT_TRUE(run(fs().stat("/f")));
  kill(master);
  ASSERT_FALSE(run(fs().stat("/f")));
  network.set_faults({.delay_min = 200ms, .delay_max = 200ms, .slow = 0});
  const Result<FileInfo> made = run(fs().create("/f"));
  ASSERT_FALSE(made);
  EXPECT_EQ(made.error().code, Code::deadline) << made.error().text();
}

TEST_F(Writing, SurvivesLostAndRepeatedMessages) {
  network.set_faults({.loss = 0.05, .repeat = 0.05});
  std::string content = some_bytes(6 * (1 << 20) + 99);
  auto file = open();
  for (std::size_t at = 0; at < content.size(); at += 1 << 20) {
    Result<> appended = run(file->append(Bytes::of(content.substr(at, 1 << 20))));
    ASSERT_TRUE(appended) << appended.error().text();
  }
  Result<> closed = run(file->close());
  ASSERT_TRUE(closed) << closed.error().text();
  for (ChunkServer& server : servers) {
    EXPECT_TRUE(server.chunks[{100}] + server.chunks[{101}] == content);
    for (const auto& [id, times] : server.times) EXPECT_EQ(times, 1) << id.text();
  }
  Result<Bytes> back = run(open(Filesystem::Open::read)->read(0, content.size()));
  ASSERT_TRUE(back) << back.error().text();
  EXPECT_TRUE(back->view() == content);
}

TEST_F(Writing, ADestroyedFileForgetsItsWrites) {
  auto file = open();
  ASSERT_TRUE(run(file->append(Bytes::of("on its way"))));
  file.reset();
  world.run_for(10s);
  auto again = open();
  ASSERT_TRUE(run(again->append(Bytes::of("acknowledged"))));
  ASSERT_TRUE(run(again->close()));
  EXPECT_TRUE(servers[1].chunks[{100}].ends_with("acknowledged"));
}

TEST_F(Writing, AHandleForReadingRefusesToWrite) {
  auto file = open(Filesystem::Open::read);
  EXPECT_EQ(run(file->write(0, Bytes::of("x"))).error().code, Code::invalid_argument);
}

}  // namespace
}  // namespace gfs::client::fake
