// Holes are not data: for quotas, expiry, repair and readers. Real nodes in virtual time.
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/io/open_file.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

struct SparseFiles : ClusterTest {
  using Filesystem = client::Filesystem;
  using OpenFile = std::shared_ptr<client::File>;
  static constexpr std::uint64_t kChunk = 1 << 20, kBlock = 64 << 10;

  SparseFiles() {
    plan.chunk_size = plan.fragment = plan.window = kChunk;
    plan.trash = 72h;
    start(3);
    must(filesystem->make_directory("/d"));
  }

  template <class T>
  Result<T> attempt(Task<T> task) {
    return world.run(std::move(task), 300s);
  }
  template <class T>
  T must(Task<T> task) {
    return attempt(std::move(task)).value();
  }
  OpenFile open(std::string path, std::uint32_t replicas = 3) {
    return must(filesystem->open(std::move(path), Filesystem::Open::create, replicas));
  }
  static Bytes data(std::uint64_t size) { return Bytes::of(std::string(size, 'x')); }
  static Task<> write_and_close(OpenFile file, std::uint64_t offset) {
    co_await file->write(offset, data(kBlock));
    co_await file->close();
  }
  // Stores the last block of each chunk.
  void write_thin(const OpenFile& file, std::uint64_t chunks) {
    for (std::uint64_t end = 1; end <= chunks; ++end) must(file->write(end * kChunk - kBlock, data(kBlock)));
  }
  void make_image(std::uint64_t chunks, std::uint32_t replicas = 3) {
    const OpenFile file = open("/d/image", replicas);
    write_thin(file, chunks);
    must(file->close());
  }
  void punch(std::uint64_t offset, std::uint64_t size) {
    const OpenFile file = open("/d/image");
    must(static_cast<client::OpenFile&>(*file).punch(offset, size));
    must(file->close());
  }
  void limit(std::int64_t bytes) { must(filesystem->set_directory_policy("/d", {.quota_bytes = bytes})); }
  std::uint64_t counted() { return must(filesystem->policy("/d")).bytes; }
  std::uint64_t sent_by_servers() {
    return network.bytes_sent(host(0)) + network.bytes_sent(host(1)) + network.bytes_sent(host(2));
  }
};

TEST_F(SparseFiles, AQuotaAcceptsAThinImage) {
  limit(2 * kChunk);
  make_image(12);
  world.run_for(2s);
  EXPECT_EQ(counted(), 12 * kBlock);
  const OpenFile upload = must(filesystem->begin_file("/d/upload"));
  write_thin(upload, 12);
  must(filesystem->finish_file(upload, "/d/upload", {}));
  EXPECT_EQ(counted(), 24 * kBlock);
}

TEST_F(SparseFiles, AQuotaAcceptsManyThinChunksAtOnce) {
  limit(2 * kChunk);
  std::vector<OpenFile> files;
  std::vector<Task<>> writes;
  for (std::uint64_t end = 1; end <= 12; ++end) {
    files.push_back(open("/d/image"));
    writes.push_back(write_and_close(files.back(), end * kChunk - kBlock));
  }
  for (const Result<>& written : must(all_of(std::move(writes)))) EXPECT_TRUE(written) << written.error().text();
}

TEST_F(SparseFiles, AQuotaStopsAWriterThatFillsHolesUntilAPunchMakesRoom) {
  limit(2 * kChunk);
  const OpenFile file = open("/d/image");
  write_thin(file, 12);  // it now has the layouts, and need not ask the master again
  must(file->sync());
  Result<> written;
  for (std::uint64_t at = 0; written && at < 12 * kChunk; at += kChunk / 4) {
    written = attempt(file->write(at, data(kChunk / 4)));
    if (written) written = attempt(file->sync());
    world.run_for(500ms);
  }
  ASSERT_FALSE(written);
  EXPECT_EQ(written.error().code, Code::quota_exceeded);
  world.run_for(20s);
  EXPECT_LT(counted(), 3 * kChunk);
  punch(0, kChunk);
  const OpenFile again = open("/d/image");
  must(again->write(11 * kChunk, data(kBlock)));
  must(again->close());
}

TEST_F(SparseFiles, AThinImageDisplacesNoFileUntilItIsFilled) {
  ASSERT_TRUE(put("/d/picture", std::string(kChunk, 'p')));
  must(filesystem->set_expiry({.path = "/d", .bytes = 3 * kChunk}));
  make_image(8);
  world.run_for(90s);
  ASSERT_TRUE(attempt(filesystem->stat("/d/picture")));
  ASSERT_TRUE(attempt(filesystem->stat("/d/image")));
  ASSERT_TRUE(put("/d/image", std::string(2 * kChunk, 'i')));
  world.run_for(90s);
  EXPECT_FALSE(attempt(filesystem->stat("/d/picture")));
  EXPECT_TRUE(attempt(filesystem->stat("/d/image")));
}

TEST_F(SparseFiles, RetentionKeepsTheDataBeforeAHole) {
  const auto append = [this] {
    const auto log = must(filesystem->open_appender("/d/log"));
    must(log->append(data(kBlock)));
    must(log->close());
  };
  const auto begin_with_limit = [this](std::uint64_t bytes) {
    must(filesystem->set_retention({"/d/log", 0, bytes}));
    world.run_for(90s);
    return must(filesystem->stat("/d/log")).begin;
  };
  append();
  must(filesystem->truncate("/d/log", 8 * kChunk));
  append();
  world.run_for(10s);
  EXPECT_EQ(begin_with_limit(2 * kChunk), 0u);
  EXPECT_GT(begin_with_limit(1), 0u);
}

TEST_F(SparseFiles, ACloneCountsTheHolesThatWereFilledJustBefore) {
  make_image(1);
  world.run_for(90s);
  must(write_and_close(open("/d/image"), 0));
  must(filesystem->create_snapshot("/d/image", "/d/clone"));
  must(filesystem->remove_now("/d/image"));
  world.run_for(10s);
  EXPECT_EQ(counted(), 2 * kBlock);
}

TEST_F(SparseFiles, ANewLeaderFindsTheHolesThatNobodyHasReported) {
  ASSERT_TRUE(put("/d/image", std::string(2 * kChunk, 'i')));
  must(filesystem->create_snapshot("/d/image", "/d/clone"));
  must(filesystem->remove_now("/d/image"));
  must(filesystem->rename("/d/clone", "/d/image"));
  punch(0, kChunk - kBlock);
  cluster->kill_master();
  for (int i = 0; i < 3; ++i) cluster->kill_chunkserver(i);
  cluster->start_master();
  for (int i = 0; i < 3; ++i) cluster->start_chunkserver(i);
  world.run_for(90s);
  EXPECT_EQ(counted(), kChunk + kBlock);
}

TEST_F(SparseFiles, ANewReplicaGetsNoZerosForHolesButKeepsWrittenOnes) {
  make_image(8, 2);
  const OpenFile file = open("/d/image");
  must(file->write(0, Bytes::of(std::string(kBlock, '\0'))));
  must(file->close());
  const std::string content = get("/d/image").value();
  const std::uint64_t before = sent_by_servers();
  must(filesystem->set_replicas("/d/image", 3));
  const auto has_three = [](const auto& chunk) { return chunk.members.size() == 3; };
  for (int i = 0; i < 30 && !std::ranges::all_of(must(filesystem->chunks("/d/image")), has_three); ++i)
    world.run_for(1s);
  world.run_for(2s);
  EXPECT_LT(sent_by_servers() - before, 2 * kChunk);
  for (int alone = 0; alone < 3; ++alone) {
    for (int i = 1; i < 3; ++i) cluster->kill_chunkserver((alone + i) % 3);
    EXPECT_TRUE(get("/d/image").value() == content);
    const InodeId inode = file->info().inode;
    EXPECT_EQ(must(filesystem->parts().reader.find_data(inode, "/d/image", 0)).value().end, kBlock);
    for (int i = 1; i < 3; ++i) cluster->start_chunkserver((alone + i) % 3);
    world.run_for(10s);
  }
}

TEST_F(SparseFiles, TheClusterCountsWhatReplicasStore) {
  make_image(8);
  world.run_for(10s);
  EXPECT_EQ(must(filesystem->status()).space.files, 3 * 8 * kBlock);
  must(filesystem->remove("/d/image"));
  world.run_for(10s);
  EXPECT_EQ(must(filesystem->status()).space.trash, 3 * 8 * kBlock);
}

TEST_F(SparseFiles, SkippingAHoleTakesTheSameTimeForAnyLength) {
  constexpr std::uint64_t kFar = 10ULL << 40;
  const OpenFile file = open("/d/image");
  must(file->write(kFar, data(10)));
  must(file->close());
  const Instant before = world.now();
  EXPECT_EQ(must(filesystem->parts().reader.find_data(file->info().inode, "/d/image", 0)).value().begin, kFar);
  EXPECT_LT(world.now() - before, 100ms);
}

}  // namespace
}  // namespace gfs::sim
