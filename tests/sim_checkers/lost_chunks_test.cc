// Every way of reading meets each kind of loss. The read must fail at the affected chunk, and the file must be listed as
// unreadable. tests/e2e/files/lost_chunks_test.py does the same with the programs.
#include <gmock/gmock.h>

#include "base/mutant.h"
#include "chunkserver/format/chunk_format.h"
#include "client_cli/client/addresses.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/follow.h"
#include "client_cli/client/operations/files_at_risk.h"
#include "client_cli/client/record_writer.h"
#include "client_cli/transfer/target/cluster_tree.h"
#include "client_cli/transfer/transfer.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

struct LostChunks : ClusterTest {
  using Filesystem = client::Filesystem;
  using Risk = client::FilesAtRisk::Risk;
  using Names = std::vector<std::string>;
  static constexpr std::uint64_t kChunk = 256 << 10;

  LostChunks() {
    plan.chunk_size = plan.fragment = plan.window = kChunk;
    plan.journal_segment = 64 << 10;
  }

  template <class T>
  T must(Task<T> task) {
    return world.run(std::move(task), 300s).value();
  }
  void write_range(std::uint64_t offset, std::uint64_t size) {
    const auto file = must(filesystem->open("/f", Filesystem::Open::create));
    must(file->write(offset, Bytes::of(std::string(size, 'x'))));
    must(file->close());
  }
  // Six of these records fill a chunk.
  void append_records(int count) {
    client::RecordWriter writer(must(filesystem->open_appender("/f")));
    for (int i = 0; i < count; ++i) must(writer.append(std::string(40'000, 'r')));
    must(writer.appender().close());
  }
  void pack(const Names& paths) {
    std::vector<Filesystem::SmallFile> files;
    for (const std::string& path : paths) files.push_back({path, Bytes::of(std::string(70'000, 'p')), {}});
    for (const Result<>& stored : must(filesystem->store_small(std::move(files)))) ASSERT_TRUE(stored);
  }
  ChunkHandle handle(std::size_t index) { return must(filesystem->chunks("/f")).at(index).handle; }

  void restart_with(const std::function<void(int server, SimPlatter::Image& disk)>& change) {
    // Other writes cause a checkpoint, after which the journals cannot bring the data back.
    for (int i = 0; i < 8; ++i) ASSERT_TRUE(put("/filler", std::string(20'000, 'f')));
    must(filesystem->remove_now("/filler"));
    world.run_for(15s);
    for (int i = 0; i < plan.chunkservers; ++i) cluster->kill_chunkserver(i);
    for (int i = 0; i < plan.chunkservers; ++i) {
      SimPlatter::Image image = cluster->disk(i).image();
      change(i, image);
      cluster->disk(i).restore(image);
      cluster->start_chunkserver(i);
    }
    world.run_for(20s);
  }
  void cut_power() {
    cluster->power_cut_chunkserver(0);
    cluster->kill_master();
    cluster->start_master();
    cluster->start_chunkserver(0);
    world.run_for(20s);
  }
  void delete_files(ChunkHandle chunk, std::string_view suffix = "") {
    const std::string name = fmt::format("{:016x}{}", chunk.value, suffix);
    restart_with([&](int, SimPlatter::Image& disk) {
      std::erase_if(disk,
                    [&](const auto& file) { return file.first.starts_with("chunks/") && file.first.contains(name); });
    });
  }
  // All disks forget what `work` has written and synced.
  void forget(const std::function<void()>& work) {
    std::vector<SimPlatter::Image> before;
    restart_with([&](int, SimPlatter::Image& disk) { before.push_back(disk); });
    work();
    restart_with([&](int server, SimPlatter::Image& disk) { disk = before[server]; });
  }
  // The journals lose their last records, which alone had the end of the file.
  void lose_end_with_journals(const std::function<void()>& then) {
    write_range(0, 1000);
    world.run_for(3s);
    std::vector<std::map<std::string, std::string>> journals(plan.chunkservers);
    for (int i = 0; i < plan.chunkservers; ++i) {
      for (const std::string& path : cluster->disk(i).files()) {
        if (path.starts_with("journal/")) journals[i][path] = cluster->disk(i).read_now(path).value_or("");
      }
    }
    write_range(1000, 10);
    then();
    world.run_for(3s);
    const std::string data = chunkserver::data_path(handle(0));
    for (int i = 0; i < plan.chunkservers; ++i) {
      cluster->kill_chunkserver(i);
      cluster->disk(i).set_content(data, std::string(1000, 'x'));
      for (const auto& [path, content] : journals[i]) cluster->disk(i).set_content(path, content);
      cluster->start_chunkserver(i);
    }
    world.run_for(1min);
  }

  Task<> read_by(std::string way) {
    const auto file = co_await filesystem->open("/f", Filesystem::Open::read);
    if (way == "position") {
      for (std::uint64_t at = 0; at < file->size(); at += kChunk) (void)co_await file->read(at, kChunk);
    } else if (way == "sequence") {
      while (!(co_await file->next()).empty()) continue;
    } else if (way == "copy") {
      for (transfer::SparseReader reader(*file); (co_await reader.next()).size() > 0;) continue;
    } else if (way == "records") {
      for (client::RecordReader reader(file); co_await reader.next();) continue;
    } else if (way == "follow") {
      for (client::Follower follower(*filesystem, "/f"); (co_await follower.next()).after < file->size();) continue;
    } else {
      const auto by_address = co_await client::open_by_address(*filesystem, "/f");
      for (std::uint64_t at = 0; at < by_address->size();) {
        const auto data = co_await filesystem->parts().reader.find_data(file->info().inode, "/f", at);
        if (!data) break;
        (void)co_await by_address->read(data->begin, data->end - data->begin);
        at = data->end;
      }
    }
  }
  // Returns the ways of reading that do not report the loss of this chunk.
  Names overlooking(ChunkHandle chunk) {
    Names wrong;
    for (const std::string way : {"position", "sequence", "copy", "records", "follow", "seek"}) {
      const Result<> got = world.run(read_by(way), 100s);
      if (got || got.error().code != Code::corrupt || !got.error().text().contains(fmt::format("{}", chunk)))
        wrong.push_back(way + ": " + (got ? "no error" : got.error().text()));
    }
    return wrong;
  }
  Names listed(Risk risk, std::string top = "/") {
    Names paths;
    client::FilesAtRisk files(std::move(top), risk);
    while (const auto file = must(files.next(*filesystem))) paths.push_back(file->path);
    return paths;
  }
  void expect_lost(std::size_t index) {
    EXPECT_EQ(overlooking(handle(index)), Names());
    world.run_for(5s);  // the servers report bad blocks
    EXPECT_EQ(listed(Risk::unreadable), Names{"/f"});
  }
  void expect_detected([[maybe_unused]] const char* mutant, [[maybe_unused]] std::size_t index) {
#ifdef GFS_MUTANTS
    const ScopedMutant bug(mutant);
    EXPECT_NE(overlooking(handle(index)), Names()) << mutant;
#endif
  }
};

TEST_F(LostChunks, MissingChunkBetweenHoles) {
  start(3);
  for (const std::uint64_t index : {0, 2, 4}) write_range(index * kChunk, 1000);
  delete_files(handle(1));
  expect_lost(1);
  expect_detected("lost_chunk_is_hole", 1);
  expect_detected("lost_chunk_is_not_found", 1);
}

TEST_F(LostChunks, MissingLastChunk) {
  start(1);
  write_range(0, kChunk + 1000);
  delete_files(handle(1));
  expect_lost(1);
  EXPECT_EQ(must(must(filesystem->open("/f", Filesystem::Open::read))->read(0, kChunk)).size(), kChunk);
  EXPECT_EQ(world.run(transfer::ClusterFile::open(*filesystem, "/f"), 60s).error().code, Code::corrupt);
}

TEST_F(LostChunks, MissingSealedChunk) {
  start(1);
  append_records(8);
  delete_files(handle(0));
  expect_lost(0);
}

TEST_F(LostChunks, MissingDataFile) {
  start(1);
  write_range(0, 2 * kChunk);
  delete_files(handle(0), ".data");
  expect_lost(0);
}

TEST_F(LostChunks, ShortSealedChunk) {
  start(1);
  append_records(2);
  forget([this] { append_records(6); });
  expect_lost(0);
}

TEST_F(LostChunks, ShortLastChunkOfALog) {
  start(3);
  append_records(8);
  forget([this] { append_records(2); });
  expect_lost(1);
  expect_detected("short_chunk_is_complete", 1);
}

TEST_F(LostChunks, ChunkShortenedByADamagedJournal) {
  start(1);
  write_range(0, 1000);
  SimPlatter::Image before;
  restart_with([&](int, SimPlatter::Image& disk) { before = disk; });
  write_range(1000, 100'000);
  const std::string meta = chunkserver::meta_path(handle(0));
  restart_with([&](int, SimPlatter::Image& disk) {
    disk.at(meta) = before.at(meta);
    std::erase_if(disk, [](const auto& file) { return file.first.ends_with(".log") || file.first == "index"; });
  });
  expect_lost(0);
}

TEST_F(LostChunks, EndThatOnlyADamagedJournalHad) {
  start(1);
  lose_end_with_journals([] {});
  expect_lost(0);
  EXPECT_THAT(must(filesystem->diagnose()).summary, testing::HasSubstr("cannot be read"));
}

TEST_F(LostChunks, EndThatOnlyThreeDamagedJournalsHad) {
  start(3);
  lose_end_with_journals([] {});
  expect_lost(0);
}

TEST_F(LostChunks, EndOfAChunkThatOnlyASnapshotHas) {
  start(1);
  lose_end_with_journals([this] {
    must(filesystem->create_snapshot("/f", "/g"));
    must(filesystem->remove_now("/f"));
    must(filesystem->create_snapshot("/g", "/f"));
    must(filesystem->remove_now("/g"));
  });
  expect_lost(0);
}

TEST_F(LostChunks, EndThatOnlyADeletedJournalHad) {
  start(1);
  write_range(0, 1000);
  restart_with([](int, SimPlatter::Image&) {});
  write_range(1000, 10);
  world.run_for(3s);
  const std::string data = chunkserver::data_path(handle(0));
  cluster->power_cut_chunkserver(0);
  cluster->disk(0).set_content(data, std::string(1000, 'x'));
  for (const std::string& path : cluster->disk(0).files()) {
    if (path.starts_with("journal/")) cluster->disk(0).lose_file(path);
  }
  cluster->start_chunkserver(0);
  world.run_for(1min);
  expect_lost(0);
}

TEST_F(LostChunks, MissingPackNamesItsFilesAndTheirSnapshots) {
  start(1);
  pack({"/f", "/g"});
  ASSERT_TRUE(put("/intact", "text"));
  must(filesystem->create_snapshot("/g", "/h"));
  delete_files(handle(0));
  EXPECT_EQ(overlooking(handle(0)), Names());
  EXPECT_EQ(listed(Risk::unreadable), (Names{"/f", "/g", "/h"}));
  EXPECT_EQ(listed(Risk::unreadable, "/g"), Names{"/g"});
  EXPECT_EQ(listed(Risk::endangered), Names{"/intact"});
}

TEST_F(LostChunks, BadBlockInAPackNamesOnlyItsFile) {
  start(1);
  pack({"/f", "/g"});
  ASSERT_TRUE(cluster->disk(0).flip_bit(chunkserver::data_path(handle(0)), 100, 1));
  expect_lost(0);
  EXPECT_EQ(listed(Risk::endangered), Names{"/g"});
}

TEST_F(LostChunks, ServerThatIsDownIsNoLoss) {
  start(3);
  write_range(0, 2 * kChunk);
  const auto file = must(filesystem->open("/f", Filesystem::Open::read));
  for (int down = 1; down <= 3; ++down) {
    cluster->kill_chunkserver(down - 1);
    world.run_for(15s);
    EXPECT_EQ(listed(Risk::endangered), down == 2 ? Names{"/f"} : Names());
    EXPECT_EQ(listed(Risk::unreadable), down == 3 ? Names{"/f"} : Names());
  }
  EXPECT_TRUE(client::is_temporary(world.run(file->read(0, 1), 60s).error().code));
}

TEST_F(LostChunks, ANewMasterDoesNotTakeUnreportedReplicasForIntact) {
  plan.deadline = 30s;
  start(1);
  write_range(0, 1000);
  cluster->power_cut_chunkserver(0);
  cluster->kill_master();
  cluster->start_master();
  EXPECT_EQ(listed(Risk::unreadable), Names{"/f"});
}

TEST_F(LostChunks, HolesGapsAndUnsyncedTailsSurviveAPowerCut) {
  start(1);
  append_records(8);
  ASSERT_TRUE(put("/sparse", "text"));
  must(filesystem->truncate("/sparse", 2 * kChunk));
  const auto sparse = must(filesystem->open("/sparse", Filesystem::Open::write));
  must(sparse->write(0, Bytes::of(std::string("text"))));
  client::RecordWriter unsynced(must(filesystem->open_appender("/f")));
  must(unsynced.append("unsynced"));
  cluster->power_cut_chunkserver(0);
  cluster->start_chunkserver(0);
  world.run_for(20s);
  EXPECT_THAT(overlooking({}), testing::Each(testing::EndsWith("no error")));
  EXPECT_TRUE(get("/sparse") == "text" + std::string(2 * kChunk - 4, '\0'));
  EXPECT_EQ(listed(Risk::unreadable), Names());
}

TEST_F(LostChunks, APowerCutWhileALogIsExtendedLeavesAHole) {
  start(1);
  append_records(1);
  // The last two cuts come after the truncation has returned.
  int completed = 0;
  for (Duration delay = 100us; completed < 2; delay += delay / 4) {
    const std::uint64_t size = must(filesystem->stat("/f")).size + 1000;
    {
      TaskGroup client;
      client.spawn(filesystem->truncate("/f", size), [&](const Result<bus::FileInfo>&) { ++completed; });
      world.run_for(delay);
    }
    cut_power();
    const Result<std::string> before = get("/f");
    ASSERT_TRUE(before) << before.error().text();
    const auto log = must(filesystem->open_appender("/f", {.kind = client::AppendKind::records}));
    EXPECT_EQ(must(log->append(Bytes::of("x"))).offset, before->size());
    must(log->close());
  }
}

TEST_F(LostChunks, ExtendingALogOverUnsyncedRecordsSyncsThem) {
  start(1);
  for (int round = 0; round < 8; ++round) {  // a power cut may spare unsynced bytes
    auto log = must(filesystem->open_appender("/f"));
    const std::uint64_t end = must(log->append(Bytes::of(std::string(9000, 'r')))).offset + 9000;
    must(filesystem->truncate("/f", end));
    log.reset();
    cut_power();
    ASSERT_TRUE(get("/f") == std::string(end, 'r')) << "round " << round;
  }
}

}  // namespace
}  // namespace gfs::sim
