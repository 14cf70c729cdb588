// A truncation is interrupted at each of its steps. Afterwards the file must be either unchanged or truncated.
#include <gmock/gmock.h>

#include <set>

#include "master/state/state.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

struct InterruptedTruncation : ClusterTest {
  static constexpr std::uint64_t kChunk = 256 << 10, kKept = 1000;

  void SetUp() override {
    plan.chunk_size = plan.fragment = plan.window = kChunk;
    plan.deadline = 30s;
    start(3);
  }

  template <class T>
  T must(Task<T> task) {
    return world.run(std::move(task), 300s).value();
  }
  // Six of these fill a chunk.
  void append_records(int count) {
    const auto log = must(filesystem->open_appender(path));
    for (int i = 0; i < count; ++i) must(log->append(Bytes::of(std::string(40'000, 'r'))));
    must(log->close());
  }
  void append_without_sync() { must(must(filesystem->open_appender(path))->append(Bytes::of(std::string(9000, 'r')))); }
  void write_two_chunks() { ASSERT_TRUE(put(path, std::string(kChunk + 5000, 'w'))); }
  void cut_power() {
    cluster->power_cut_master();
    for (int i = 0; i < plan.chunkservers; ++i) cluster->power_cut_chunkserver(i);
    cluster->start_master();
    for (int i = 0; i < plan.chunkservers; ++i) cluster->start_chunkserver(i);
  }
  void restart_master() {
    cluster->kill_master();
    cluster->start_master();
  }

  // Each round fills a new file and begins to truncate it. Its client dies after a delay that grows with each round,
  // and `interrupt` is called. The sweep ends when two truncations have returned in time.
  void sweep(const std::function<void()>& fill, const std::function<void()>& interrupt, std::size_t outcomes = 2) {
    sizes.clear();
    int returned = 0;
    for (Duration delay = 100us; returned < 2 && !HasFailure(); delay += delay / 5) {
      SCOPED_TRACE(fmt::format("after {} us", to_us(delay)));
      path = fmt::format("/f{}", ++files);
      fill();
      before = get(path).value();
      {
        TaskGroup client;
        client.spawn(filesystem->truncate(path, kKept), [&](const Result<bus::FileInfo>&) { ++returned; });
        world.run_for(delay);
      }
      request = filesystem->last_request();
      interrupt();
    }
    EXPECT_GE(sizes.size(), outcomes);
  }
  void expect_all_or_nothing(const std::string& file, const std::string& appended = {}) {
    const Result<std::string> left = get(file);
    ASSERT_TRUE(left) << left.error().text();
    EXPECT_TRUE(*left == before + appended || *left == before.substr(0, kKept) + appended) << left->size() << " bytes";
    EXPECT_EQ(must(filesystem->stat(file)).size, left->size());
    sizes.insert(left->size());
  }
  void sweep_power_cuts(const std::function<void()>& fill) {
    sweep(fill, [this] {
      cut_power();
      world.run_for(20s);
      expect_all_or_nothing(path);
    });
  }
  void sweep_rotations(const std::function<void()>& fill, bool fails_over) {
    for (Duration delay = 100us; delay < 20ms; delay += delay / 5) {
      SCOPED_TRACE(fmt::format("after {} us, {} a failover", to_us(delay), fails_over ? "with" : "without"));
      path = fmt::format("/f{}", ++files);
      fill();
      const std::size_t whole = get(path).value().size();
      ASSERT_TRUE(put(path + ".new", std::string(2 * kKept, 'n')));
      TaskGroup client;
      client.spawn(filesystem->truncate(path, kKept));
      world.run_for(delay);
      if (fails_over) restart_master();
      client.spawn(filesystem->rename(path, path + ".old"));
      client.spawn(filesystem->rename(path + ".new", path));
      ASSERT_TRUE(world.run_until([&] { return client.empty(); }, 60s));
      world.run_for(5s);
      const std::vector<client::FileInfo> all = must(filesystem->list("/"));
      const auto is_cut = [&](const auto& file) {
        const std::size_t size = get(file.path).value().size();
        return size != whole && size != 2 * kKept;
      };
      ASSERT_LE(std::ranges::count_if(all, is_cut), 1);
      for (const client::FileInfo& file : all) must(filesystem->remove_now(file.path));
    }
  }
  std::uint32_t truncation_events() {
    bus::ReadEvents ask;
    ask.from = bus::ReadFrom::beginning;
    ask.filter.path = path;
    ask.filter.kinds = {"file.truncated"};
    ask.wait_ms = 0;
    return must(filesystem->read_events(ask)).count;
  }
  std::size_t unfinished_cuts() {
    master::MasterState state(kChunk);
    for (const master::LogRecord& record : master_log(cluster->master_logs())) {
      if (const Result<master::Op> op = master::decode_op(record.op)) state.apply(*op, record.header.index);
    }
    return state.cuts().all().size();
  }

  int files = 0;
  std::string path, before;
  RequestId request;
  std::set<std::uint64_t> sizes;
};

TEST_F(InterruptedTruncation, OfAnOrdinaryFile) {
  sweep_power_cuts([this] { write_two_chunks(); });
}

TEST_F(InterruptedTruncation, OfTheLastChunkOfALog) {
  sweep_power_cuts([this] { append_records(2); });
}

TEST_F(InterruptedTruncation, OfASealedChunk) {
  sweep_power_cuts([this] { append_records(8); });
}

TEST_F(InterruptedTruncation, IsConcludedBeforeTheMissingBytesAreRead) {
  const auto read_at_once = [this] {
    restart_master();
    expect_all_or_nothing(path);
  };
  sweep([this] { write_two_chunks(); }, read_at_once);
  sweep([this] { append_records(8); }, read_at_once);
}

TEST_F(InterruptedTruncation, AnOpenFileDoesNotTakeACutForAGap) {
  path = "/f";
  append_records(8);
  const auto file = must(filesystem->open(path, client::Filesystem::Open::read));
  must(filesystem->truncate(path, kKept));
  EXPECT_EQ(must(file->read(0, 2 * kKept)).size(), kKept);
  EXPECT_FALSE(world.run(file->read_exactly(0, 2 * kKept), 60s));
}

TEST_F(InterruptedTruncation, IsConcludedBeforeASnapshot) {
  sweep([this] { write_two_chunks(); },
        [this] {
          restart_master();
          must(filesystem->create_snapshot(path, path + ".copy"));
          expect_all_or_nothing(path + ".copy");
        });
}

TEST_F(InterruptedTruncation, IsConcludedBeforeAnAppend) {
  sweep([this] { append_records(8); },
        [this] {
          restart_master();
          const auto log = must(filesystem->open_appender(path));
          must(log->append(Bytes::of("later")));
          must(log->close());
          const std::string kept = before.substr(0, kKept);
          const std::string left = get(path).value();
          EXPECT_TRUE(left == before + "later" || left == kept + "later") << left.size() << " bytes";
          sizes.insert(left.size());
        });
}

TEST_F(InterruptedTruncation, KeepsWhatWasAppendedWithoutTheMaster) {
  const std::string later(90'000, 'l');  // so that the length of the chunk does not reveal the cut
  std::shared_ptr<client::Appender> log;
  sweep(
      [&] {
        log = must(filesystem->open_appender(path));
        must(log->append(Bytes::of(std::string(40'000, 'r'))));
        must(log->sync());
      },
      [&] {
        cluster->kill_master();
        world.run_for(500ms);
        const std::uint64_t offset = must(log->append(Bytes::of(later))).offset;
        cluster->start_master();
        must(log->close());
        world.run_for(20s);
        expect_all_or_nothing(path, later);
        EXPECT_EQ(truncation_events(), offset == kKept ? 1U : 0U);
      });
}

TEST_F(InterruptedTruncation, IsNotExecutedAgainByItsRetry) {
  sweep([this] { append_records(2); },
        [this] {
          restart_master();
          world.run_for(20s);
          expect_all_or_nothing(path);
          const bool was_cut = must(filesystem->stat(path)).size == kKept;
          append_records(1);
          filesystem->use_request(request);
          EXPECT_EQ(must(filesystem->truncate(path, kKept)).size, kKept);
          EXPECT_EQ(get(path).value().size(), was_cut ? kKept + 40'000 : kKept);
        });
}

TEST_F(InterruptedTruncation, ByARename) {
  sweep([this] { write_two_chunks(); },
        [this] {
          must(filesystem->rename(path, path + ".moved"));
          world.run_for(5s);
          expect_all_or_nothing(path + ".moved");
        },
        1);
}

TEST_F(InterruptedTruncation, ByARotationCutsOnlyOneFile) {
  for (const bool fails_over : {false, true}) sweep_rotations([this] { write_two_chunks(); }, fails_over);
}

TEST_F(InterruptedTruncation, ByARotationCutsOnlyOneFileIfItsSizeIsNotLogged) {
  sweep_rotations([this] { append_without_sync(); }, true);
}

TEST_F(InterruptedTruncation, InStepsByARotationCutsOnlyOneFile) {
  plan.cut_max = 1;
  restart_master();
  sweep_rotations([this] { ASSERT_TRUE(put(path, std::string(4 * kChunk, 'w'))); }, true);
}

TEST_F(InterruptedTruncation, OfBytesBeyondTheLoggedSize) {
  sweep([this] { append_without_sync(); },
        [this] {
          restart_master();
          world.run_for(20s);
          expect_all_or_nothing(path);
          EXPECT_EQ(truncation_events(), get(path) == before ? 0U : 1U);
        });
}

TEST_F(InterruptedTruncation, ThatExtendsAFileLeavesNoNote) {
  sweep([this] { ASSERT_TRUE(put(path, std::string(kKept / 2, 'w'))); },
        [this] {
          restart_master();
          world.run_for(20s);
          const std::string left = get(path).value();
          EXPECT_TRUE(left == before || left == before + std::string(kKept / 2, '\0')) << left.size() << " bytes";
          EXPECT_EQ(unfinished_cuts(), 0U);
          sizes.insert(left.size());
        });
}

TEST_F(InterruptedTruncation, SeveralWaitForOneSnapshot) {
  for (Duration delay = 100us; delay < 20ms; delay += delay / 5) {
    path = fmt::format("/f{}", ++files);
    write_two_chunks();
    int succeeded = 0;
    const auto count = [&](const auto& result) { succeeded += result ? 1 : 0; };
    TaskGroup clients;
    clients.spawn(filesystem->create_snapshot(path, path + ".copy"), count);
    world.run_for(delay);
    for (int i = 0; i < 3; ++i) clients.spawn(filesystem->truncate(path, kKept), count);
    ASSERT_TRUE(world.run_until([&] { return clients.empty(); }, 60s));
    EXPECT_EQ(succeeded, 4);
    EXPECT_EQ(get(path), std::string(kKept, 'w'));
  }
}

TEST_F(InterruptedTruncation, LeavesNothingOfARemovedFile) {
  sweep([this] { write_two_chunks(); },
        [this] {
          restart_master();
          sizes.insert(must(filesystem->stat(path)).size);
          must(filesystem->remove_now(path));
          world.run_for(20s);
          EXPECT_EQ(unfinished_cuts(), 0U);
        });
}

}  // namespace
}  // namespace gfs::sim
