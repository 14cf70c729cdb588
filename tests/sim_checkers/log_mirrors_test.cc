// The copies of a log with gaps and retention, in a directory of the same simulated cluster and on a real disk. Some tests
// begin with a copy as version 0.7.0 has left it.
#include <sys/xattr.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "client_cli/client/addresses.h"
#include "client_cli/client/log_copy.h"
#include "client_cli/client/record_format.h"
#include "client_cli/mirror/copy/log_comparison.h"
#include "client_cli/mirror/disk/mirror_disk.h"
#include "client_cli/mirror/fetch/fetch_back.h"
#include "client_cli/mirror/mirror.h"
#include "client_cli/transfer/target/disk_tree.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

struct LogMirrors : ClusterTest {
  static constexpr std::uint64_t kChunk = 256 << 10;
  static constexpr int kPerChunk = 10;

  void SetUp() override {
    ASSERT_NE(::mkdtemp(disk.data()), nullptr);
    if (::setxattr(disk.c_str(), "user.probe", "1", 1, 0) != 0) GTEST_SKIP() << "needs extended attributes";
    plan.chunk_size = kChunk;
    start(3);
    run(filesystem->make_directory("/d"));
    for (const bool on_disk : {false, true}) mirror_once(on_disk);
  }
  void TearDown() override { (void)transfer::DiskTree().discard(disk); }

  template <class T>
  T run(Task<T> task) {
    Result<T> done = world.run(std::move(task), 300s);
    EXPECT_TRUE(done) << done.error().message;
    if constexpr (!std::is_void_v<T>) return std::move(done).value();
  }

  // The records end with zeros, which are hard to tell from those of a gap.
  void append(int count) {
    const auto log = run(filesystem->open_appender("/d/log"));
    for (; count > 0; --count) {
      const std::string frame = client::framed(fmt::format("record {}{}", content.size(), std::string(25'000, '\0')));
      run(log->append(Bytes::of(frame)));
      content += frame;
    }
    run(log->close());
  }
  // Returns the offset at which the log begins afterwards.
  std::uint64_t expire_all_but(std::uint64_t bytes) {
    run(filesystem->set_retention({"/d/log", 0, bytes}));
    world.run_for(30s);
    run(filesystem->set_retention({"/d/log", 0, 1 << 30}));
    const std::uint64_t begin = run(filesystem->stat("/d/log")).begin;
    EXPECT_GT(begin, 0u);
    return begin;
  }

  std::unique_ptr<transfer::Target> target(bool on_disk) {
    if (!on_disk) return transfer::cluster_target(*filesystem, "/copy");
    auto tree = std::make_shared<mirror::MirrorDisk>(disk + "/copy");
    (void)tree->identify();
    return transfer::disk_target(node, std::move(tree));
  }
  mirror::Options options(bool on_disk) {
    const std::string name = on_disk ? "disk" : "cluster";
    return {.name = name, .source = "/d", .target = name, .once = true, .warn = [this](const std::string& text) {
              said += text + "\n";
            }};
  }
  // Returns the number of bytes that the mirror has sent.
  std::uint64_t mirror_once(bool on_disk) {
    const auto into = target(on_disk);
    mirror::Mirror mirror(*filesystem, *into, random, options(on_disk));
    run(mirror.run());
    EXPECT_EQ(mirror.totals().failed, 0u) << said;
    return mirror.totals().bytes;
  }

  // Continues both copies as 0.7.0 did: each byte gets its address, and the cluster's copy has no expired gaps.
  void mirror_as_before() {
    const auto log = run(client::open_by_address(*filesystem, "/d/log"));
    const auto in_cluster = run(client::LogWriter::open(*filesystem, "/copy/log"));
    const auto into = target(true);
    const auto on_disk = run(into->open("log", true));
    for (client::Written piece; !(piece = run(client::read_log(*log, in_cluster->end()))).bytes.empty();) {
      run(in_cluster->append(piece.offset, piece.bytes));
      run(on_disk->write(piece.offset, piece.bytes));
    }
    run(in_cluster->sync());
    mirror::MarkerFile file(*into);
    run(file.load());
    file.marker.has_offsets = false;
    run(file.save());
  }

  // Continues both copies as a running mirror does, which has the log open and so need not compare it.
  void ship_without_comparing() {
    for (const bool to_disk : {false, true}) {
      const auto into = target(to_disk);
      const auto log = run(transfer::ClusterFile::open(*filesystem, "/d/log", mirror::positions_in(*into)));
      const auto copy = run(into->open_log("log"));
      for (client::Written piece; !(piece = run(client::read_log(log->file(), copy->end()))).bytes.empty();)
        run(copy->append(piece));
      run(copy->sync());
    }
  }

  std::string on_disk(const std::string& name = "log") const {
    std::ostringstream bytes;
    bytes << std::ifstream(disk + "/copy/" + name).rdbuf();
    return std::move(bytes).str();
  }
  std::string in_cluster(const std::string& path) {
    const auto file = run(filesystem->open(path, client::Filesystem::Open::read));
    return run(file->read(file->info().begin, file->size())).str();
  }
  void expect_copies(const std::string& expected, std::uint64_t sent) {
    for (const bool to_disk : {false, true}) EXPECT_EQ(mirror_once(to_disk), sent) << to_disk << said;
    EXPECT_TRUE(on_disk() == expected) << on_disk().size() << " instead of " << expected.size();
    EXPECT_TRUE(in_cluster("/copy/log") == expected);
    EXPECT_FALSE(said.contains("old copy")) << said;
  }
  // Both mirrors copy the retained part afresh. Returns the old copies that they have kept, with the cluster's first.
  std::vector<std::string> expect_new_copies(const std::string& name = "log") {
    const std::string retained = in_cluster("/d/" + name);
    std::vector<std::string> kept;
    for (const bool to_disk : {false, true}) {
      EXPECT_EQ(mirror_once(to_disk), retained.size()) << said;
      const auto into = target(to_disk);
      for (const transfer::Entry& entry : run(into->list(mirror::kKeptName, "")).entries) {
        if (entry.is_plain_file()) kept.push_back(to_disk ? on_disk(entry.name) : in_cluster("/copy/" + entry.name));
      }
    }
    EXPECT_TRUE(on_disk(name) == retained && in_cluster("/copy/" + name) == retained);
    EXPECT_TRUE(said.contains("retains no byte of its copy") && said.contains("expired before they were copied"))
        << said;
    return kept;
  }

  std::string disk = (std::filesystem::temp_directory_path() / "gfs-log-mirrors-XXXXXX").string();
  std::string content, said;
};

TEST_F(LogMirrors, ACopyOfARetainedPartHasNoZerosAndKeepsTheOffsets) {
  append(45);
  const std::uint64_t begin = expire_all_but(kChunk);
  expect_copies(content.substr(begin), content.size() - begin);
  const std::uint64_t size = content.size();
  append(kPerChunk);
  expect_copies(content.substr(begin), content.size() - size);
  const bus::FileInfo copy = run(filesystem->stat("/copy/log"));
  EXPECT_EQ(std::pair(copy.begin, copy.size), std::pair(begin, content.size()));
}

TEST_F(LogMirrors, MissedRecordsLeaveNoZeros) {
  append(15);
  const std::string first = content;
  expect_copies(first, first.size());
  append(50);
  const std::uint64_t begin = expire_all_but(kChunk);
  ship_without_comparing();
  const std::uint64_t size = content.size();
  append(kPerChunk);
  expect_copies(first + content.substr(begin), content.size() - size);

  run(filesystem->remove("/d/log"));
  mirror::Totals totals;
  run(mirror::fetch_back(options(true), *filesystem, *target(true), totals));
  EXPECT_TRUE(in_cluster("/d/log") == first + content.substr(begin));
}

TEST_F(LogMirrors, ALogNeverContinuesTheCopyOfAnotherFile) {
  ASSERT_TRUE(put("/d/log", "another file"));
  for (const bool to_disk : {false, true}) mirror_once(to_disk);
  run(filesystem->remove("/d/log"));
  append(45);
  expire_all_but(kChunk);
  EXPECT_TRUE(expect_new_copies() == std::vector<std::string>(2, "another file"));
}

TEST_F(LogMirrors, ALogThatWasEmptiedDoesNotContinueItsCopy) {
  append(15);
  expect_copies(content, content.size());
  const std::string first = content;
  run(filesystem->truncate("/d/log", 0));
  append(45);
  expire_all_but(kChunk);
  EXPECT_TRUE(expect_new_copies() == std::vector(2, first));
}

TEST_F(LogMirrors, TheOvertakenCopyOfARenamedLogIsKept) {
  append(15);
  expect_copies(content, content.size());
  const std::string first = content;
  append(40);
  expire_all_but(kChunk);
  run(filesystem->rename("/d/log", "/d/rotated"));
  EXPECT_TRUE(expect_new_copies("rotated") == std::vector(2, first));
}

TEST_F(LogMirrors, AFetchKeepsACopyThatItCannotCompare) {
  ASSERT_TRUE(put("/d/log", "another file"));
  mirror_once(true);
  run(filesystem->remove("/d/log"));
  append(45);
  const std::uint64_t begin = expire_all_but(kChunk);
  mirror::Totals totals;
  run(mirror::fetch_back(options(true), *filesystem, *target(true), totals));
  EXPECT_TRUE(in_cluster("/d/log") == content.substr(begin));
  ASSERT_TRUE(said.contains(" /") && said.ends_with("\n")) << said;
  const std::size_t kept = said.rfind(" /") + 1;
  EXPECT_EQ(get(said.substr(kept, said.size() - 1 - kept)), "another file") << said;
}

TEST_F(LogMirrors, OldCopiesContinueInTheMiddleOfALog) {
  append(25);
  mirror_as_before();
  const std::uint64_t size = content.size();
  ASSERT_GT(on_disk().size(), size);
  append(2 * kPerChunk);
  expect_copies(content, content.size() - size);
}

TEST_F(LogMirrors, OldCopiesKeepTheRecordsThatHaveExpiredSince) {
  append(45);
  mirror_as_before();
  const std::uint64_t size = content.size();
  append(3);
  ASSERT_LT(expire_all_but(kChunk), size);
  expect_copies(content, content.size() - size);
}

TEST_F(LogMirrors, OldCopiesOfARetainedPartLoseTheirHole) {
  append(45);
  const std::uint64_t begin = expire_all_but(2 * kChunk), size = content.size();
  mirror_as_before();
  append(3);
  ASSERT_GT(expire_all_but(kChunk), begin);
  expect_copies(content.substr(begin), content.size() - size);
}

TEST_F(LogMirrors, OldCopiesThatRetentionHasOvertakenAreKept) {
  append(25);
  mirror_as_before();
  const std::vector<std::string> old{content, on_disk()};
  append(40);
  expire_all_but(kChunk);
  EXPECT_TRUE(expect_new_copies() == old);
}

TEST_F(LogMirrors, AFetchRecognizesAnOldCopy) {
  append(25);
  mirror_as_before();
  mirror::Totals totals;
  run(mirror::fetch_back(options(true), *filesystem, *target(true), totals));
  EXPECT_EQ(totals.files + totals.failed, 0u);
  EXPECT_EQ(said, "");
}

}  // namespace
}  // namespace gfs::sim
