// How replicas become equal again after failures during mutations, with whole chunkservers in virtual time. The test
// acts as the master and orders the next configuration.
#include <gtest/gtest.h>

#include "base/encoding/crc32c.h"
#include "chunkserver/format/chunk_format.h"
#include "tests/chunkserver/server_fixture.h"

namespace gfs::chunkserver {
namespace {

class RecoveryScenario : public ServerTest {
 protected:
  // An append that only some members get: the primary cannot reach the others.
  Result<bus::AppendChunk::Reply> cut_off_append(RequestId id, std::uint64_t version, const std::string& text,
                                                 std::vector<int> unreached) {
    for (int server : unreached) network.block("cs0", "cs" + std::to_string(server));
    Result<bus::AppendChunk::Reply> reply = world.run(append_as(id, 0, version, text));
    for (int server : unreached) network.unblock("cs0", "cs" + std::to_string(server));
    return reply;
  }
  // Orders the next version for a member that lacks a write. Its resync orders are lost while `is_lost` returns true.
  Result<bus::Configure::Reply> resync_with_losses(const std::function<bool()>& is_lost) {
    start(3);
    EXPECT_TRUE(configure(1, {0, 1, 2}, true));
    EXPECT_FALSE(cut_off_append(next_request(), 1, "X", {2}));
    network.set_message_faults([&is_lost](const std::string&, const std::string&, const bus::Frames& frames) {
      const Result<bus::Envelope> envelope = bus::decode<bus::Envelope>(frames.envelope);
      const bool is_order =
          envelope && envelope->type == bus::MessageType::request && envelope->kind == bus::MakeEqual::kind;
      return bus::SimNetwork::Odds{.loss = is_order && is_lost() ? 1.0 : 0.0};
    });
    resync_begun = world.now();
    Result<bus::Configure::Reply> configured = configure(2, {0, 1, 2}, false);
    network.set_message_faults({});
    return configured;
  }

  Instant resync_begun{};
};

TEST_F(RecoveryScenario, ALostOrderToResyncCostsOneSecond) {
  int orders = 0;
  ASSERT_TRUE(resync_with_losses([&orders] { return ++orders <= 8; }));
  EXPECT_EQ(orders, 9);
  EXPECT_LT(world.now() - resync_begun, 10s);
  expect_equal({0, 1, 2});
}

// An older member is silent until its copy is complete.
TEST_F(RecoveryScenario, AMemberMayBeSilentDuringALongResync) {
  ASSERT_TRUE(resync_with_losses([this] { return world.now() - resync_begun < 25s; }));
  EXPECT_GE(world.now() - resync_begun, 25s);
  expect_equal({0, 1, 2});
}

// An append that not all members had is kept with its bytes, or not at all.
TEST_F(RecoveryScenario, I07_AppendOnSomeMembersIsCompletedWithItsBytes) {
  start(3);
  ASSERT_TRUE(configure(1, {0, 1, 2}, true));
  ASSERT_TRUE(append(0, 1, "first"));
  const RequestId x = next_request();
  Result<bus::AppendChunk::Reply> unknown = cut_off_append(x, 1, "X", {1});
  ASSERT_FALSE(unknown);
  EXPECT_EQ(unknown.error().outcome(), Outcome::may_have_happened);
  nodes[0]->kill();
  ASSERT_TRUE(configure(2, {1, 2}, false));  // server 1 is primary, server 2 has more
  Result<bus::AppendChunk::Reply> y = append(1, 2, "Y");
  ASSERT_TRUE(y) << y.error().text();
  EXPECT_EQ(y->offset, 6u);
  Result<bus::AppendChunk::Reply> repeat = world.run(append_as(x, 1, 2, "X"));
  ASSERT_TRUE(repeat) << repeat.error().text();
  EXPECT_TRUE(repeat->repeat);
  EXPECT_EQ(repeat->offset, 5u);
  EXPECT_EQ(*read(1, 2), "firstXY");
  expect_equal({1, 2});
}

// A primary that alone has an append does not answer from its record before all members have it.
TEST_F(RecoveryScenario, I08_AppendOnlyOnPrimaryIsAnsweredWhenAllHaveIt) {
  start(3);
  ASSERT_TRUE(configure(1, {0, 1, 2}, true));
  const RequestId x = next_request();
  ASSERT_FALSE(cut_off_append(x, 1, "X", {1, 2}));
  restart(0);
  EXPECT_EQ(world.run(append_as(x, 0, 1, "X")).error().code, Code::not_primary);
  EXPECT_EQ(configure(1, {0, 1, 2}, false).error().code,
            Code::conflict);  // a restarted primary never resumes its version
  ASSERT_TRUE(configure(2, {0, 1, 2}, false));
  Result<bus::AppendChunk::Reply> repeat = world.run(append_as(x, 0, 2, "X"));
  ASSERT_TRUE(repeat) << repeat.error().text();
  EXPECT_TRUE(repeat->repeat);
  expect_equal({0, 1, 2});
  for (int server = 0; server < 3; ++server) EXPECT_EQ(*read(server, 2), "X");
}

// E3: the append after a failed one leaves no gap on the member that missed it.
TEST_F(RecoveryScenario, E3_NoReplicaHasAGapAfterFailedAppend) {
  start(3);
  ASSERT_TRUE(configure(1, {0, 1, 2}, true));
  const RequestId x = next_request();
  nodes[2]->kill();
  ASSERT_FALSE(world.run(append_as(x, 0, 1, "lost?")));
  // Nothing overtakes the failed append within the version.
  ASSERT_FALSE(append(0, 1, "later"));
  restart(2);
  ASSERT_TRUE(configure(2, {0, 1, 2}, false));
  ASSERT_TRUE(append(0, 2, "|end"));
  Result<bus::AppendChunk::Reply> repeat = world.run(append_as(x, 0, 2, "lost?"));
  ASSERT_TRUE(repeat);
  expect_equal({0, 1, 2});
  const std::string all = *read(2, 2);
  EXPECT_EQ(all.find('\0'), std::string::npos);
  EXPECT_EQ(all.find("lost?"), repeat->offset);
  EXPECT_EQ(all.find("lost?", repeat->offset + 1), std::string::npos);
}

// The old primary can reach only its clients, and completes nothing.
TEST_F(RecoveryScenario, FencedPrimaryCompletesNothing) {
  start(3);
  ASSERT_TRUE(configure(1, {0, 1, 2}, true));
  ASSERT_TRUE(write({0, 1, 2}, 1, 0, "old"));
  ASSERT_TRUE(configure(2, {1, 2}, false));
  EXPECT_EQ(append(0, 1, "ghost").error().outcome(), Outcome::may_have_happened);
  ASSERT_TRUE(append(1, 2, "new"));
  EXPECT_EQ(*read(1, 2), "oldnew");
  expect_equal({1, 2});
}

// One of three servers was unavailable for a moment and was dropped. Its replica is stale, and it comes back as a new
// member, because there is no other server.
TEST_F(RecoveryScenario, I23_StaleReplicaIsResyncedAndJoinsAgain) {
  start(3);
  ASSERT_TRUE(configure(1, {0, 1, 2}, true));
  ASSERT_TRUE(write({0, 1, 2}, 1, 0, std::string(300000, 'a')));
  ASSERT_TRUE(configure(2, {0, 1}, false));
  ASSERT_TRUE(write({0, 1}, 2, 100000, std::string(1000, 'b')));
  ASSERT_TRUE(append(0, 2, "record"));
  EXPECT_EQ(read(2, 2).error().code, Code::stale_version);
  bus::CloneChunk clone{chunk, member(0)};
  Result<bus::CloneChunk::Reply> copied = world.run(master.endpoint.call(master.peers.at(id_of(2)), std::move(clone)));
  ASSERT_TRUE(copied) << copied.error().text();
  EXPECT_GT(copied->copied, 0u);
  EXPECT_LT(copied->copied, 200000u);                       // only the blocks that differ
  EXPECT_EQ(read(2, 2).error().code, Code::stale_version);  // not a member yet
  bus::Configure order = configuration(3, {0, 1, 2}, false);
  order.joining = {id_of(2)};
  Result<bus::Configure::Reply> configured = configure(order);
  ASSERT_TRUE(configured) << configured.error().text();
  expect_equal({0, 1, 2});
  ASSERT_TRUE(append(0, 3, "all three"));
  expect_equal({0, 1, 2});
}

// The copy in advance runs at the given rate; a resync that writers wait for does not.
TEST_F(RecoveryScenario, CopyInAdvanceKeepsItsRate) {
  start(3);
  ASSERT_TRUE(configure(1, {0, 1}, true));
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(write({0, 1}, 1, i * kFragmentMax, std::string(kFragmentMax, 'a')));
  const Instant begin = world.now();
  bus::CloneChunk clone{chunk, member(0), kFragmentMax / 2};
  bus::CallOptions options;
  options.deadline = 60s;
  Result<bus::CloneChunk::Reply> copied =
      world.run(master.endpoint.call(master.peers.at(id_of(2)), std::move(clone), options));
  ASSERT_TRUE(copied) << copied.error().text();
  EXPECT_EQ(copied->copied, 4 * kFragmentMax);
  EXPECT_GE(world.now() - begin, 6s) << "the last of four begins after six seconds, at half a fragment a second";
  EXPECT_LE(world.now() - begin, 8s);
  const Instant joined = world.now();
  bus::Configure order = configuration(2, {0, 1, 2}, false);
  order.joining = {id_of(2)};
  ASSERT_TRUE(configure(order));
  EXPECT_LE(world.now() - joined, 1s);
  expect_equal({0, 1, 2});
}

// While clients are served, copies run at `yield_rate`, unless only one good replica is left.
TEST_F(RecoveryScenario, CopyInAdvanceYieldsToClients) {
  Settings settings;
  settings.yield_rate = kFragmentMax;
  start(4, settings);
  struct Row {
    std::string name;
    std::uint64_t length;  // of the chunk, in fragments; each copy has new blocks to fetch
    bool clients;          // whether the target serves clients
    int good;              // good replicas, according to the master
    Duration least, most;
  };
  constexpr std::uint64_t kRate = 4 * kFragmentMax;
  const std::vector<Row> rows{
      {"no clients are served", 8, false, 2, 1500ms, 3s},
      {"clients are served", 16, true, 2, 6s, 9s},
      {"one good replica is left", 24, true, 1, 1500ms, 3s},
      {"clients are served again", 32, true, 2, 6s, 9s},
  };
  ASSERT_TRUE(configure(1, {0, 1}, true));
  const ChunkHandle copied_chunk = chunk;
  chunk = {copied_chunk.value + 1};  // clients read this one meanwhile
  ASSERT_TRUE(configure(1, {0, 2}, true));
  ASSERT_TRUE(write({0, 2}, 1, 0, "read by clients"));
  const ChunkHandle read_chunk = std::exchange(chunk, copied_chunk);
  std::uint64_t length = 0;
  for (const Row& row : rows) {
    for (; length < row.length; ++length)
      ASSERT_TRUE(write({0, 1}, 1, length * kFragmentMax, std::string(kFragmentMax, 'a'))) << row.name;
    world.run_for(1s);
    master.members[copied_chunk] = {id_of(0)};
    if (row.good > 1) master.members[copied_chunk].push_back(id_of(1));
    const Instant begin = world.now();
    bus::CloneChunk clone{copied_chunk, member(0), kRate};
    bus::CallOptions options;
    options.deadline = 60s;
    TaskGroup copying;
    std::optional<Result<bus::CloneChunk::Reply>> copied;
    copying.spawn(master.endpoint.call(master.peers.at(id_of(2)), std::move(clone), options),
                  [&copied](Result<bus::CloneChunk::Reply> reply) { copied = std::move(reply); });
    while (!copied && world.now() < begin + 30s) {
      chunk = read_chunk;
      if (row.clients) EXPECT_TRUE(read(2, 1)) << row.name;
      chunk = copied_chunk;
      world.run_for(100ms);
    }
    ASSERT_TRUE(copied && *copied) << row.name;
    EXPECT_EQ((*copied)->copied, 8 * kFragmentMax) << row.name << ": what has come since";
    EXPECT_GE(world.now() - begin, row.least) << row.name;
    EXPECT_LE(world.now() - begin, row.most) << row.name;
  }
}

// If data ends in its own CRC32C, blocks with different contents have the same checksum. A returning replica must not
// be taken for equal because of that.
TEST_F(RecoveryScenario, BlocksWithEqualChecksumsAreDistinguished) {
  start(3);
  const auto cells = [](char with) {
    std::string out;
    while (out.size() < 100000) {
      std::string cell(12, with);
      const std::uint32_t crc = crc32c(cell);
      cell.append(reinterpret_cast<const char*>(&crc), 4);
      out += cell;
    }
    return out;
  };
  ASSERT_EQ(crc32c(cells('a').substr(0, kBlockSize)), crc32c(cells('b').substr(0, kBlockSize)));
  ASSERT_TRUE(configure(1, {0, 1, 2}, true));
  ASSERT_TRUE(write({0, 1, 2}, 1, 0, cells('a')));
  ASSERT_TRUE(configure(2, {0, 1}, false));
  ASSERT_TRUE(write({0, 1}, 2, 0, cells('b')));
  bus::Configure order = configuration(3, {0, 1, 2}, false);
  order.joining = {id_of(2)};
  ASSERT_TRUE(configure(order));
  EXPECT_TRUE(*read(2, 3) == cells('b'));
  expect_equal({0, 1, 2});
}

// A copy was made in advance and lacks a later write. If all other members die, it must not be taken for the chunk.
TEST_F(RecoveryScenario, I09_JoiningReplicaIsNeverTheBase) {
  start(3);
  ASSERT_TRUE(configure(1, {0, 1}, true));
  ASSERT_TRUE(write({0, 1}, 1, 0, "before"));
  bus::CloneChunk clone{chunk, member(0)};
  ASSERT_TRUE(world.run(master.endpoint.call(master.peers.at(id_of(2)), std::move(clone))));
  ASSERT_TRUE(append(0, 1, " w"));
  nodes[0]->kill();
  nodes[1]->kill();
  bus::Configure alone = configuration(2, {2}, false);
  alone.joining = {id_of(2)};
  EXPECT_EQ(configure(alone).error().code, Code::not_found);
  restart(0);
  bus::Configure order = configuration(3, {0, 2}, false);
  order.joining = {id_of(2)};
  ASSERT_TRUE(configure(order));
  EXPECT_EQ(*read(2, 3), "before w");
  expect_equal({0, 2});
}

// A server that never had the chunk becomes a member. The chunk has three full blocks and a partial one.
TEST_F(RecoveryScenario, NewMemberGetsACompleteCopy) {
  start(3);
  ASSERT_TRUE(configure(1, {0, 1}, true));
  ASSERT_TRUE(write({0, 1}, 1, 0, std::string(200001, 'x')));
  bus::Configure order = configuration(2, {0, 1, 2}, false);
  order.joining = {id_of(2)};
  ASSERT_TRUE(configure(order));
  expect_equal({0, 1, 2});
  EXPECT_EQ(read(2, 2)->size(), 200001u);
  restart(2);
  expect_equal({0, 1, 2});
}

// The power fails while a new chunk is created. Nothing in it was acknowledged, so any remaining replica will do.
TEST_F(RecoveryScenario, UnwrittenChunkIsCreatedAgainAfterPowerCut) {
  start(3);
  ASSERT_TRUE(configure(1, {0, 1, 2}, true));
  for (auto& node : nodes) node->platter.power_cut();
  for (int server = 0; server < 3; ++server) restart(server);
  ASSERT_FALSE(configure(1, {0, 1, 2}, true));
  Result<bus::Configure::Reply> again = configure(2, {0, 1, 2}, true);
  ASSERT_TRUE(again) << again.error().text();
  ASSERT_TRUE(append(0, 2, "first"));
  expect_equal({0, 1, 2});
}

// One server loses power and is back before the master notices. It does not lead, and its bytes are in doubt.
TEST_F(RecoveryScenario, I05_ServerIsResyncedAfterPowerCutBeforeItCounts) {
  start(3);
  ASSERT_TRUE(configure(1, {0, 1, 2}, true));
  ASSERT_TRUE(write({0, 1, 2}, 1, 0, std::string(100000, 'a')));
  ASSERT_TRUE(sync(0, 1));
  ASSERT_TRUE(write({0, 1, 2}, 1, 0, std::string(1000, 'b')));  // acknowledged, but only in three page caches
  nodes[0]->platter.power_cut();
  restart(0);
  EXPECT_EQ(read(0, 1).error().code, Code::suspect);
  ASSERT_TRUE(configure(2, {0, 1, 2}, false));
  expect_equal({0, 1, 2});
  for (int server = 0; server < 3; ++server) EXPECT_EQ(read(server, 2)->substr(0, 1001), std::string(1000, 'b') + "a");
}

// The most advanced member turns out to have a bad block when the others copy from it. Then another member is the base.
TEST_F(RecoveryScenario, X02_DamagedBaseIsReplacedBySoundOne) {
  start(3);
  ASSERT_TRUE(configure(1, {0, 1, 2}, true));
  ASSERT_TRUE(write({0, 1, 2}, 1, 0, std::string(200000, 'a')));
  ASSERT_FALSE(cut_off_append(next_request(), 1, "only here", {1, 2}));
  ASSERT_TRUE(nodes[0]->platter.flip_bit("chunks/ab/00000000000000ab.data", 70000, 2));
  Result<bus::Configure::Reply> configured = configure(2, {0, 1}, false);
  ASSERT_TRUE(configured) << configured.error().text();
  expect_equal({0, 1});
  EXPECT_TRUE(read(0, 2)->substr(0, 200000) == std::string(200000, 'a'));
}

// E2: any order of a configuration may arrive twice, and answers may be lost.
TEST_F(RecoveryScenario, E2_OrdersAreIdempotent) {
  start(3);
  bus::SimNetwork::Faults faults;
  faults.repeat = 0.5;
  network.set_faults(faults);
  ASSERT_TRUE(configure(1, {0, 1, 2}, true));
  ASSERT_TRUE(append(0, 1, "one"));
  for (std::uint64_t version = 2; version < 6; ++version) {
    std::vector<int> members = {0, 1, 2};
    std::rotate(members.begin(), members.begin() + version % 3, members.end());
    ASSERT_TRUE(configure(version, members, false));
    ASSERT_TRUE(configure(version, members, false));
    ASSERT_TRUE(append(members.front(), version, "more"));
  }
  network.clear_faults();
  EXPECT_EQ(*read(1, 5), "onemoremoremoremore");
  expect_equal({0, 1, 2});
}

// An order to resync arrives again when its version is active. It must not bring over a mutation that only the source
// has, because a serial would be skipped.
TEST_F(RecoveryScenario, LateResyncOrderChangesNothing) {
  start(2);
  ASSERT_TRUE(configure(1, {0, 1}, true));
  ASSERT_FALSE(cut_off_append(next_request(), 1, "X", {1}));
  NodeExecutor node(world);
  Random random(5);
  bus::SimBus bus(network, node, "cs9");
  bus::Endpoint endpoint(node, random, bus, {.role = bus::kChunkserver, .program = "a late order's"});
  endpoint.set_cluster(master.cluster);
  bus::MakeEqual late{chunk, Version{1}, member(0)};
  Result<bus::MakeEqual::Reply> refused = world.run(endpoint.call(bus::Peer::at(nodes[1]->control()), std::move(late)));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::stale_version) << refused.error().text();
  ASSERT_TRUE(append(0, 1, "Y"));  // follows X
  EXPECT_EQ(*read(1, 1), "XY");
  expect_equal({0, 1});
}

// A copy in advance may begin while another one is installed. Its blocks go as well, or the replica would count as one
// that is being copied for ever.
TEST_F(RecoveryScenario, GatheredBlocksThatAreNotUsedGo) {
  start(3);
  ASSERT_TRUE(configure(1, {0, 1}, true));
  const auto gathered = [&] {
    return std::ranges::any_of(nodes[2]->platter.files(),
                               [](const auto& path) { return path.starts_with("chunks/") && path.ends_with(".copy"); });
  };
  std::uint64_t version = 1;
  for (Duration late = 2ms; late < 7ms; late += 500us) {
    ASSERT_TRUE(write({0, 1}, version, 0, fmt::format("{:0200000}", version)));
    std::optional<Result<bus::CloneChunk::Reply>> cloned;
    TaskGroup tasks;
    world.after(late, [&] {
      bus::CloneChunk clone{chunk, member(0), 0};
      tasks.spawn(master.endpoint.call(master.peers.at(id_of(2)), std::move(clone)),
                  [&](Result<bus::CloneChunk::Reply> result) { cloned = std::move(result); });
    });
    bus::Configure order = configuration(++version, {0, 1, 2}, false);
    order.joining = {id_of(2)};
    ASSERT_TRUE(configure(order));
    ASSERT_TRUE(until([&] { return cloned.has_value(); }));
    ASSERT_TRUE(until([&] { return !gathered(); }, 11min)) << "it began " << to_ms(late) << " ms after the order";
    ASSERT_TRUE(configure(++version, {0, 1}, false));
  }
}

TEST_F(RecoveryScenario, GatheredBlocksSoonLeaveADiskThatIsLowOnSpace) {
  start(2);
  ASSERT_TRUE(configure(1, {0}, true) && write({0}, 1, 0, std::string(200000, 'x')));
  ASSERT_TRUE(world.run(master.endpoint.call(master.peers.at(id_of(1)), bus::CloneChunk{chunk, member(0), 0})));
  const auto gathered = [&] {
    return std::ranges::any_of(nodes[1]->platter.files(),
                               [](const auto& path) { return path.starts_with("chunks/") && path.ends_with(".copy"); });
  };
  world.run_for(1min);
  ASSERT_TRUE(gathered());
  nodes[1]->platter.set_capacity(nodes[1]->platter.used() + 1000);
  EXPECT_TRUE(until([&] { return !gathered(); }, 5s));
}

// E1: if the answer to an order is lost, the next order continues from the steps that were completed.
TEST_F(RecoveryScenario, E1_NextOrderContinuesFailedConfiguration) {
  start(3);
  ASSERT_TRUE(configure(1, {0, 1, 2}, true));
  ASSERT_TRUE(append(0, 1, "kept"));
  network.block("cs2", "cs0");  // server 2 gets the orders, but its answers are lost
  Result<bus::Configure::Reply> failed = configure(2, {0, 1, 2}, false);
  ASSERT_FALSE(failed);
  EXPECT_EQ(failed.error().code, Code::replica_failed);
  ASSERT_EQ(failed.error().why.size(), 1u);
  EXPECT_NE(failed.error().why[0].server.find(id_of(2).text()), std::string::npos);
  network.unblock("cs2", "cs0");
  ASSERT_TRUE(configure(2, {0, 1, 2}, false));
  ASSERT_TRUE(configure(3, {2, 0, 1}, false));
  EXPECT_EQ(*read(2, 3), "kept");
  expect_equal({0, 1, 2});
}

// Appended bytes can be read when all members have them, not earlier, and soon after the last append on every member.
TEST_F(RecoveryScenario, I19I20_SecondariesShowExactlyTheCommittedBytes) {
  start(3);
  ASSERT_TRUE(configure(1, {0, 1, 2}, true));
  ASSERT_TRUE(append(0, 1, "shown"));
  world.run_for(50ms);
  for (int server = 0; server < 3; ++server) EXPECT_EQ(*read(server, 1), "shown");
  network.block("cs0", "cs1");
  TaskGroup group;
  bool finished = false;
  group.spawn(append_as(next_request(), 0, 1, "ghost"), [&](Result<bus::AppendChunk::Reply>) { finished = true; });
  world.run_for(200ms);
  EXPECT_FALSE(finished);
  EXPECT_GT(inspect(2)->length, 5u);  // server 2 has it ...
  EXPECT_EQ(*read(2, 1), "shown");    // ... and does not show it
  EXPECT_EQ(*read(0, 1), "shown");
  network.unblock("cs0", "cs1");
  ASSERT_TRUE(until([&] { return finished; }));
  // If the primary's announcement is lost, the secondary asks the primary.
  for (int server = 0; server < 3; ++server) EXPECT_EQ(*read(server, 1), "shownghost");
}

// A release order was delayed, and arrives when the server is a member of a newer configuration.
TEST_F(RecoveryScenario, I26_LateReleaseOfOlderVersionIsIgnored) {
  start(2);
  ASSERT_TRUE(configure(1, {0, 1}, true));
  ASSERT_TRUE(configure(2, {0, 1}, false));
  bus::ReleaseChunk late{chunk, Version{1}};
  ASSERT_TRUE(world.run(master.endpoint.call(master.peers.at(id_of(0)), std::move(late))));
  ASSERT_TRUE(append(0, 2, "alive"));
  bus::ReleaseChunk timely{chunk, Version{2}};
  ASSERT_TRUE(world.run(master.endpoint.call(master.peers.at(id_of(0)), std::move(timely))));
  EXPECT_EQ(append(0, 2, "dead").error().code, Code::not_found);
}

// The order to be primary is delayed for 70 s. The session is measured from the server's last answered heartbeat, not
// from the arrival of the order.
TEST_F(RecoveryScenario, I04_LateOrderGrantsNoLease) {
  start(2);
  ASSERT_TRUE(configure(1, {0, 1}, true));
  network.block("cs0", "master");
  world.run_for(70s);
  bus::Configure order = configuration(2, {0, 1}, false);
  TaskGroup group;
  group.spawn(master.endpoint.call(master.peers.at(id_of(0)), std::move(order)));
  world.run_for(5s);
  EXPECT_EQ(append(0, 2, "late").error().code, Code::lease_lost);
}

TEST_F(RecoveryScenario, TruncationIsOrderedWithWritesOnAllMembers) {
  start(2);
  ASSERT_TRUE(configure(1, {0, 1}, true));
  ASSERT_TRUE(write({0, 1}, 1, 0, std::string(100000, 'a')));
  bus::TruncateChunk cut{chunk, Version{1}, 70000};
  ASSERT_TRUE(world.run(master.endpoint.call(master.peers.at(id_of(0)), cut)));
  EXPECT_EQ(read(1, 1)->size(), 70000u);
  Result<bus::AppendChunk::Reply> appended = append(0, 1, "tail");
  ASSERT_TRUE(appended) << appended.error().text();
  EXPECT_EQ(appended->offset, 70000u);
  const auto cut_again = [&](std::uint64_t length, std::uint64_t number) {
    bus::TruncateChunk order{chunk, Version{1}, length, number};
    return world.run(master.endpoint.call(master.peers.at(id_of(0)), std::move(order)));
  };
  ASSERT_TRUE(cut_again(80000, 8));
  EXPECT_EQ(read(1, 1)->size(), 70004u);  // a truncation never makes it longer
  ASSERT_TRUE(cut_again(70002, 9));
  ASSERT_TRUE(cut_again(70002, 9));
  ASSERT_TRUE(append(0, 1, "since"));
  // A repeat of the order does not remove later bytes, and does not claim to have done so.
  EXPECT_EQ(cut_again(70002, 9).error().code, Code::conflict);
  EXPECT_EQ(read(1, 1)->size(), 70007u);
  expect_equal({0, 1});
}

}  // namespace
}  // namespace gfs::chunkserver
