// Small files that arrive alone go into open packs. Real nodes in virtual time.
#include <algorithm>
#include <map>
#include <vector>

#include "bus/messages/backup.h"
#include "bus/messages/client/open_pack.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/transfer/packed_reads.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

using client::Filesystem;

struct OpenPacksTest : ClusterTest {
  static Task<> store_in(Filesystem& to, std::string path, std::string text) {
    std::vector<Filesystem::SmallFile> one{{std::move(path), Bytes::of(std::move(text)), {.replace = true}}};
    std::vector<Result<>> stored = co_await to.store_small(std::move(one));
    co_await std::move(stored.front());
  }
  Task<> store_series(std::string prefix, Duration delay, int count) {
    co_await node.sleep(delay);
    for (int i = 0; i < count; ++i) {
      const std::string path = fmt::format("{}-{}", prefix, i);
      co_await store_in(*filesystem, path, path);
    }
  }
  template <class T>
  Result<T> run(Task<T> task) {
    return world.run(std::move(task), 120s);
  }
  // The file's content is its path.
  Result<> store(const std::string& path) { return run(store_in(*filesystem, path, path)); }
  bus::ListChunks::Chunk chunk_of(const std::string& path) { return run(filesystem->chunks(path)).value().at(0); }
  ChunkHandle handle_of(const std::string& path) { return chunk_of(path).handle; }
  bool packed(const std::string& path) { return run(filesystem->stat(path)).value().packed; }
  void expect_intact(const std::vector<std::string>& paths) {
    for (const std::string& path : paths) {
      const Result<std::string> text = get(path);
      EXPECT_EQ(text ? *text : text.error().text(), path);
    }
  }
  // Counts requests by kind, and loses all requests of kind `lost`.
  void watch_requests() {
    network.set_message_faults([this](const std::string& from, const std::string&, const bus::Frames& frames) {
      const Result<bus::Envelope> envelope = bus::decode<bus::Envelope>(frames.envelope);
      const bool request = envelope && envelope->type != bus::MessageType::reply;
      if (request) ++(from.contains("client0") ? requests : servers_requests)[envelope->kind];
      return bus::SimNetwork::Odds{.loss = request && envelope->kind == lost ? 1.0 : 0.0};
    });
  }

  using Requests = std::map<std::string, int>;
  Requests requests, servers_requests;
  std::string lost;
};

TEST_F(OpenPacksTest, AFileCostsTwoRequestsAndOneLogEntry) {
  start(3);
  ASSERT_TRUE(store("/a"));
  const std::uint64_t index = filesystem->last_index();
  watch_requests();
  ASSERT_TRUE(store("/b"));
  EXPECT_EQ(requests, (Requests{{"chunk.add_to_pack", 1}, {"master.store_file", 1}}));
  EXPECT_EQ(filesystem->last_index(), index + 1);
  expect_intact({"/a", "/b"});
}

TEST_F(OpenPacksTest, AFileThatMissesABackupIsInNoPackOfThatBackup) {
  start(3);
  for (Duration delay{}; delay < 30ms; delay += 250us) {
    ASSERT_TRUE(store("/before"));
    std::uint64_t index = 0;
    TaskGroup writer;
    writer.spawn(store_in(*filesystem, "/during", "text"), [&](const Result<>&) { index = filesystem->last_index(); });
    world.run_for(delay);
    const auto backup =
        run(filesystem->parts().context.endpoint.call(bus::Peer::at("tcp://master:7500"), bus::BeginBackup{}));
    ASSERT_TRUE(backup && backup->ready);
    world.run_for(20s);
    ASSERT_TRUE(index <= backup->index || handle_of("/during") != handle_of("/before")) << to_us(delay);
  }
}

TEST_F(OpenPacksTest, ManyFilesFailAsQuicklyAsFew) {
  start(3);
  ASSERT_TRUE(store("/a"));
  cluster->kill_master();
  const auto time_for = [this](std::size_t count) {
    std::vector<Filesystem::SmallFile> files;
    while (files.size() < count) files.push_back({fmt::format("/f{}", files.size()), Bytes::of(std::string("x")), {}});
    const Instant begun = world.now();
    const std::vector<Result<>> results = world.run(filesystem->store_small(std::move(files)), 1h).value();
    EXPECT_TRUE(std::ranges::none_of(results, &Result<>::has_value));
    return world.now() - begun;
  };
  const Duration few = time_for(17);
  EXPECT_LT(time_for(Filesystem::kStoredAtOnce), 2 * few);
}

TEST_F(OpenPacksTest, NoFileNeedsASecondRoundToBeSynced) {
  start(3);
  ASSERT_TRUE(store("/a"));
  watch_requests();
  ASSERT_TRUE(store("/b"));
  EXPECT_EQ(servers_requests["replica.apply"], 2);
  EXPECT_EQ(servers_requests["replica.sync"], 0);
  ASSERT_TRUE(run(store_in(*filesystem, "/c", std::string(100'000, 'c'))));
  EXPECT_EQ(servers_requests["replica.sync"], 0);
}

TEST_F(OpenPacksTest, ConcurrentFilesShareAWrite) {
  start(3);
  ASSERT_TRUE(store("/first"));
  watch_requests();
  std::vector<std::string> paths;
  std::vector<Task<>> stores;
  for (int i = 0; i < 16; ++i) {
    paths.push_back(fmt::format("/f{}", i));
    stores.push_back(store_in(*filesystem, paths.back(), paths.back()));
  }
  ASSERT_TRUE(run(all_of(std::move(stores))));
  EXPECT_LE(requests["chunk.add_to_pack"], 2);
  expect_intact(paths);
}

TEST_F(OpenPacksTest, WritersThatStartApartSoonShareTheirWrites) {
  start(3);
  ASSERT_TRUE(store("/first"));
  watch_requests();
  std::vector<Task<>> writers;
  for (int i = 0; i < 4; ++i) writers.push_back(store_series(fmt::format("/w{}", i), i * 300us, 20));
  const std::vector<Result<>> stored = run(all_of(std::move(writers))).value();
  for (const Result<>& one : stored) EXPECT_TRUE(one);
  EXPECT_LE(requests["chunk.add_to_pack"], 30);
  expect_intact({"/w0-0", "/w3-19"});
}

TEST_F(OpenPacksTest, ClientsShareAPackUnlessPoliciesDiffer) {
  start(3);
  ASSERT_TRUE(run(filesystem->make_directory("/d")));
  ASSERT_TRUE(store("/a"));
  filesystem.emplace(node, random, bus, client_settings(plan));
  ASSERT_TRUE(store("/d/b"));
  EXPECT_EQ(handle_of("/d/b"), handle_of("/a"));
  ASSERT_TRUE(run(filesystem->set_directory_policy("/d", {.replicas = 2, .quota_bytes = 10})));
  ASSERT_TRUE(store("/d/c")) << "the client still remembers the other pack";
  EXPECT_TRUE(packed("/d/c"));
  EXPECT_EQ(chunk_of("/d/c").members.size(), 2U);
  EXPECT_EQ(store("/d/e").error().code, Code::quota_exceeded);
  EXPECT_EQ(store("/none/f").error().code, Code::not_found);
  expect_intact({"/a", "/d/b", "/d/c"});
}

TEST_F(OpenPacksTest, AStreamIsPackedUnlessItIsLargeOrSynced) {
  start(3);
  const auto stream = [](Filesystem& fs, std::string path, std::size_t tail, bool sync) -> Task<> {
    std::shared_ptr<client::File> file = co_await fs.begin_file(path);
    co_await file->append(Bytes::of(std::string("hello")));
    co_await file->write(0, Bytes::of(std::string("J")));
    if (sync) co_await file->sync();
    co_await file->append(Bytes::of(std::string(tail, 'x')));
    const client::FileInfo info = co_await fs.finish_file(file, path, {});
    EXPECT_EQ(info.inode, file->info().inode);
  };
  for (const auto& [path, tail, sync] : {std::tuple<std::string, std::size_t, bool>{"/small", 10, false},
                                         {"/large", 1 << 20, false},
                                         {"/synced", 10, true}}) {
    ASSERT_TRUE(run(stream(*filesystem, path, tail, sync)));
    EXPECT_EQ(packed(path), path == "/small");
    EXPECT_EQ(get(path).value(), "Jello" + std::string(tail, 'x'));
  }
}

TEST_F(OpenPacksTest, APhotoIsPackedOnlyOnANetworkThatWasQuick) {
  start(3);
  const auto is_packed = [this](const std::string& path) {
    EXPECT_TRUE(run(store_in(*filesystem, path, std::string(300 << 10, 'x'))));
    return packed(path);
  };
  EXPECT_FALSE(is_packed("/first"));
  EXPECT_TRUE(is_packed("/second"));
  network.set_faults({.delay_min = 100ms, .delay_max = 101ms});
  EXPECT_TRUE(is_packed("/slow"));
  EXPECT_FALSE(is_packed("/later"));
  EXPECT_FALSE(is_packed("/last"));
}

// After a restore, it would be older than its journal.
TEST_F(OpenPacksTest, ADatabaseLeavesItsPackWhenItsJournalIsWritten) {
  start(3);
  ASSERT_TRUE(store("/db"));
  ASSERT_TRUE(put("/db-wal", "a commit"));
  world.run_for(1s);
  EXPECT_FALSE(packed("/db"));
  expect_intact({"/db"});
}

TEST_F(OpenPacksTest, ADatabaseThatArrivesAfterItsJournalLeavesItsPack) {
  start(3);
  for (const char* journal : {"/db-wal", "/renamed-wal"}) ASSERT_TRUE(put(journal, "a commit"));
  ASSERT_TRUE(store("/db"));
  ASSERT_TRUE(store("/copy"));
  ASSERT_TRUE(run(filesystem->rename("/copy", "/renamed")));
  world.run_for(1s);
  EXPECT_FALSE(packed("/db"));
  EXPECT_FALSE(packed("/renamed"));
  expect_intact({"/db"});
}

TEST_F(OpenPacksTest, AWriteLeavesSnapshotsAndOtherFilesAlone) {
  start(3);
  ASSERT_TRUE(store("/a"));
  ASSERT_TRUE(run(filesystem->create_snapshot("/a", "/copy")));
  ASSERT_TRUE(store("/b"));
  EXPECT_EQ(handle_of("/b"), handle_of("/a")) << "a snapshot does not close the pack";
  ASSERT_TRUE(put("/a", "changed"));
  ASSERT_TRUE(store("/c"));
  EXPECT_TRUE(packed("/c"));
  EXPECT_EQ(get("/a").value(), "changed");
  EXPECT_EQ(get("/copy").value(), "/a");
  expect_intact({"/b", "/c"});
}

TEST_F(OpenPacksTest, FilesAreStoredWhileAnyOneServerIsOff) {
  start(3);
  std::vector<std::string> paths;
  for (int server = 0; server < 3; ++server) {
    ASSERT_TRUE(store(paths.emplace_back(fmt::format("/before{}", server))));
    EXPECT_EQ(chunk_of(paths.back()).members.size(), 3U);
    cluster->kill_chunkserver(server);
    ASSERT_TRUE(store(paths.emplace_back(fmt::format("/during{}", server))));
    EXPECT_TRUE(packed(paths.back()));
    expect_intact(paths);
    cluster->start_chunkserver(server);
    world.run_for(2min);
  }
  for (const std::string& path : paths) EXPECT_EQ(chunk_of(path).members.size(), 3U) << path;
}

TEST_F(OpenPacksTest, APackIsReadableFromItsLastReplica) {
  start(3);
  ASSERT_TRUE(store("/a"));
  for (int alive = 0; alive < 3; ++alive) {
    for (int server = 0; server < 3; ++server) {
      if (cluster->chunkserver_up(server)) cluster->kill_chunkserver(server);
    }
    cluster->start_chunkserver(alive);
    world.run_for(5s);
    expect_intact({"/a"});
  }
}

TEST_F(OpenPacksTest, AnAcknowledgedFileSurvivesAPowerFailure) {
  start(3);
  const std::string large(200'000, 'l');
  ASSERT_TRUE(store("/a"));
  ASSERT_TRUE(run(store_in(*filesystem, "/large", large)));
  cluster->power_cut_master();
  for (int server = 0; server < 3; ++server) cluster->power_cut_chunkserver(server);
  cluster->start_master();
  for (int server = 0; server < 3; ++server) cluster->start_chunkserver(server);
  ASSERT_TRUE(world.run_until([this] { return cluster->whole(); }, 60s));
  ASSERT_TRUE(store("/b"));
  expect_intact({"/a", "/b"});
  EXPECT_EQ(get("/large").value(), large);
  EXPECT_NE(handle_of("/b"), handle_of("/a")) << "a new leader opens new packs";
}

TEST_F(OpenPacksTest, FilesAreReadableWhileTheirPackIsInDoubt) {
  start(3);
  // The doubt depends on which unsynced records the power cut takes.
  for (int attempt = 0;; ++attempt) {
    ASSERT_LT(attempt, 40);
    ASSERT_TRUE(store("/a"));
    ASSERT_TRUE(store("/b"));
    const bus::ListChunks::Chunk pack = chunk_of("/a");
    const std::string primary =
        std::ranges::find(pack.members, pack.primary, &bus::ListChunks::Holder::server)->address;
    lost = "replica.sync";
    watch_requests();
    TaskGroup writer;
    writer.spawn(store_in(*filesystem, "/interrupted", "never synced"));
    world.run_for(200ms);
    writer.cancel();
    lost.clear();
    cluster->power_cut_master();
    for (int server = 0; server < 3; ++server) cluster->power_cut_chunkserver(server);
    cluster->start_master();
    // The primary has synced, so only its replica may be free of doubt. It stays off.
    for (int server = 0; server < 3; ++server) {
      if (!primary.contains(host(server))) cluster->start_chunkserver(server);
    }
    world.run_for(15s);
    const auto in_doubt = [](const bus::ListChunks::Holder& member) { return member.state == "suspect"; };
    if (std::ranges::any_of(chunk_of("/a").members, in_doubt)) break;
    for (int server = 0; server < 3; ++server) cluster->start_chunkserver(server);
    world.run_for(15s);
  }
  expect_intact({"/a", "/b"});
  ASSERT_TRUE(store("/c"));
  expect_intact({"/c"});
}

TEST_F(OpenPacksTest, APutSurvivesTheLossOfTheLeaderDuringItsLastRequest) {
  plan.deadline = 30s;
  start(3);
  ASSERT_TRUE(store("/a"));
  lost = "master.store_file";
  watch_requests();
  world.after(500ms, [this] {
    cluster->kill_master();
    lost.clear();
    cluster->start_master();
  });
  const Result<> stored = store("/b");
  ASSERT_TRUE(stored) << stored.error().text();
  expect_intact({"/a", "/b"});
}

TEST_F(OpenPacksTest, AClosedPackIsCompacted) {
  start(3);
  // This file is older than its pack.
  const std::shared_ptr<client::File> stream = run(filesystem->begin_file("/kept")).value();
  ASSERT_TRUE(run(stream->append(Bytes::of(std::string("/kept")))));
  ASSERT_TRUE(run(filesystem->finish_file(stream, "/kept", {})));
  ASSERT_TRUE(run(store_in(*filesystem, "/large", std::string(5000, 'l'))));
  ASSERT_TRUE(run(filesystem->remove_now("/large")));
  world.run_for(1min);
  EXPECT_TRUE(packed("/kept")) << "the pack is still open";
  cluster->kill_master();
  cluster->start_master();
  world.run_for(1min);
  EXPECT_FALSE(packed("/kept"));
  expect_intact({"/kept"});
}

TEST_F(OpenPacksTest, LiveFilesMoveToANewPackThatSurvivesARestart) {
  start(3);
  std::vector<std::string> kept;
  for (int i = 0; i < 20; ++i) {
    ASSERT_TRUE(store(kept.emplace_back(fmt::format("/kept{}", i))));
    ASSERT_TRUE(run(store_in(*filesystem, "/large", std::string(5000, 'l'))));
    ASSERT_TRUE(run(filesystem->remove_now("/large")));
  }
  const ChunkHandle old = handle_of(kept.front());
  for (int life = 0; life < 2; ++life) {
    cluster->kill_master();
    cluster->start_master();
    world.run_for(1min);
    EXPECT_NE(handle_of(kept.front()), old);
    EXPECT_EQ(handle_of(kept.front()), handle_of(kept.back()));
    EXPECT_TRUE(packed(kept.back()));
    expect_intact(kept);
  }
}

TEST_F(OpenPacksTest, AFileThatMovesKeepsTheChunksAfterItsPackedOne) {
  start(3);
  // One file moves together with its snapshot. Several move into a new pack.
  for (const std::vector<std::string>& paths : {std::vector<std::string>{"/alone"}, {"/one", "/other"}}) {
    for (const std::string& path : paths) ASSERT_TRUE(store(path));
    const std::string &path = paths.front(), copy = path + "-copy";
    ASSERT_TRUE(run(store_in(*filesystem, "/large", std::string(5000, 'l'))));
    ASSERT_TRUE(run(filesystem->remove_now("/large")));
    const std::shared_ptr<client::File> file = run(filesystem->open(path, Filesystem::Open::write)).value();
    ASSERT_TRUE(run(file->write(plan.chunk_size, Bytes::of(std::string("later")))));
    ASSERT_TRUE(run(file->close()));
    ASSERT_TRUE(run(filesystem->create_snapshot(path, copy)));
    const ChunkHandle old = handle_of(path);
    const std::string content = get(path).value();
    cluster->kill_master();
    cluster->start_master();
    world.run_for(1min);
    EXPECT_NE(handle_of(path), old);
    EXPECT_TRUE(get(path).value() == content) << path;
    EXPECT_TRUE(get(copy).value() == content) << copy;
  }
}

TEST_F(OpenPacksTest, WithoutAPackTheFileGetsAChunkAndEmptyPacksAreDropped) {
  start(3);
  lost = "chunk.add_to_pack";
  watch_requests();
  ASSERT_TRUE(store("/a"));
  ASSERT_TRUE(store("/b"));
  EXPECT_FALSE(packed("/a"));
  expect_intact({"/a", "/b"});
  EXPECT_GE(requests["master.open_pack"], 2);
  world.run_for(30s);
  EXPECT_EQ(run(filesystem->status()).value().chunks_total, 3U) << "two files, and the pack that is still open";
}

TEST_F(OpenPacksTest, NeighborsAreReadWithOneRequest) {
  start(3);
  ASSERT_TRUE(store("/a") && store("/b") && store("/c") && store("/d") && put("/b", "no longer packed"));
  watch_requests();
  const transfer::PackedFiles files =
      run(transfer::read_packed(*filesystem, {"/d", "/b", "/", "/none", "/a", "/c"})).value();
  EXPECT_EQ(requests, (Requests{{"chunk.read", 1}, {"master.locate_packed", 1}}));
  EXPECT_EQ(files.size(), 3U);
  for (const auto& [path, one] : files) EXPECT_EQ(one.bytes.view(), path);
  lost = "chunk.read";
  EXPECT_TRUE(run(transfer::read_packed(*filesystem, {"/a", "/c"})).value().empty());
}

}  // namespace
}  // namespace gfs::sim
