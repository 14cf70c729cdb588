// Every reader gets one version of a file or an error: during overwrites, after a writer's crash, and after a power cut.
#include <gmock/gmock.h>

#include "client_cli/client/objects/objects.h"
#include "client_cli/client/whole/checked_file.h"
#include "client_cli/transfer/transfer.h"
#include "tests/sim/keys/invitations.h"
#include "tests/sim_checkers/cluster_fixture.h"
#include "tests/sim_checkers/mount_fixture.h"

namespace gfs::sim {
namespace {

using client::Accept;
using client::CheckedFile;
using client::Filesystem;
using testing::HasSubstr;

struct OneVersion : ClusterTest {
  void SetUp() override {
    start(3);
    ASSERT_TRUE(put("/f", "old old "));
  }
  template <class T>
  Result<T> run(Task<T> task) {
    return world.run(std::move(task), 120s);
  }
  template <class T>
  Code code_of(Task<T> task) {
    const Result<T> result = run(std::move(task));
    return result ? Code::ok : result.error().code;
  }
  std::shared_ptr<CheckedFile> open(const std::string& path, Accept accept = Accept::growing) {
    return run(CheckedFile::open(*filesystem, path, accept)).value();
  }
  // The file stays open.
  std::shared_ptr<client::File> begin_writing(std::uint64_t offset, std::string text) {
    const std::shared_ptr<client::File> file = run(filesystem->open("/f", Filesystem::Open::write)).value();
    EXPECT_TRUE(run(file->write(offset, Bytes::of(std::move(text)))));
    return file;
  }
  void append(const std::string& text) {
    if (!appender) appender = run(filesystem->open_appender("/log")).value();
    EXPECT_TRUE(run(appender->append(Bytes::of(text))));
  }
  // Returns the bytes, followed by the name of the error if there is one.
  std::string read_all(const std::string& path, Accept accept = Accept::growing) {
    const auto file = run(CheckedFile::open(*filesystem, path, accept));
    if (!file) return name_of(file.error().code);
    for (std::string all;;) {
      const Result<Bytes> piece = run((*file)->next());
      if (!piece) return all + name_of(piece.error().code);
      if (piece->empty()) return all;
      all += piece->view();
    }
  }
  Code copy_over(const std::string& source, const std::string& copy, Accept accept) {
    const auto target = transfer::cluster_target(*filesystem, "");
    transfer::ProgressSink unseen;
    return code_of(
        transfer::copy_remote(*filesystem, source, *target, {.name = copy, .replace = true}, unseen, accept, nullptr));
  }

  std::shared_ptr<client::Appender> appender;
};

TEST_F(OneVersion, AnOverwriteDuringAReadIsAConflict) {
  const auto reader = open("/f");
  ASSERT_TRUE(run(reader->next()));
  ASSERT_TRUE(run(begin_writing(0, "new")->close()));
  EXPECT_EQ(code_of(reader->next()), Code::conflict);
}

TEST_F(OneVersion, AHalfRewrittenFileStaysRefusedAfterACrash) {
  ASSERT_TRUE(put("/copy", "good"));
  begin_writing(0, "new");
  for (const Duration later : {0min, 20min}) {
    world.run_for(later);
    EXPECT_EQ(read_all("/f"), "conflict");
    EXPECT_EQ(read_all("/f", Accept::printed), "new old conflict");
    EXPECT_EQ(copy_over("/f", "/copy", Accept::growing), Code::conflict);
    client::VersionReader download(*filesystem, "/f");
    EXPECT_EQ(code_of(download.open({.path = "/f"})), Code::unavailable);
  }
  EXPECT_EQ(get("/copy"), "good");
  EXPECT_EQ(read_all("/f", Accept::any), "new old ");
  EXPECT_THAT(open("/f", Accept::any)->warning(), HasSubstr("mix versions"));
  ASSERT_TRUE(run(filesystem->create_snapshot("/f", "moment")));
  EXPECT_EQ(read_all("/.snapshots/moment", Accept::closed), "new old ");
  ASSERT_TRUE(run(filesystem->create_snapshot("/.snapshots/moment", "/restored")));
  EXPECT_EQ(read_all("/restored"), "new old ");
}

TEST_F(OneVersion, AnAbandonedReadDoesNotKeepARemovedFile) {
  auto reader = open("/f");
  ASSERT_TRUE(run(reader->read(0, 1)));
  reader.reset();
  ASSERT_TRUE(run(client::wait_for_released_holds(*filesystem)));
  ASSERT_TRUE(run(filesystem->remove_now("/f")));
  world.run_for(15s);
  EXPECT_EQ(run(filesystem->status()).value().chunks_total, 0u);
}

TEST_F(OneVersion, AGrowingFileIsReadableButNotClosed) {
  const auto writer = begin_writing(8, "more");
  EXPECT_EQ(read_all("/f"), "old old more");
  EXPECT_EQ(read_all("/f", Accept::closed), "conflict");
  ASSERT_TRUE(run(writer->close()));
  EXPECT_EQ(read_all("/f", Accept::closed), "old old more");
}

TEST_F(OneVersion, ARecordingStaysReadableIfItsSizeIsLoggedBeforeItsSync) {
  const std::string start(2 << 20, 'a');
  const auto writer = run(filesystem->open("/recording", Filesystem::Open::create_new)).value();
  ASSERT_TRUE(run(writer->write(0, Bytes::of(start))));
  ASSERT_TRUE(run(filesystem->create_snapshot("/recording", "moment")));
  ASSERT_TRUE(run(writer->sync()));
  for (const Duration later : {0min, 20min}) {
    world.run_for(later);
    EXPECT_TRUE(read_all("/recording") == start);
  }
}

TEST_F(OneVersion, AnEarlierRewriteIsNotHeldAgainstAWriterThatOnlyExtends) {
  ASSERT_TRUE(run(begin_writing(0, "new")->close()));
  ASSERT_TRUE(run(begin_writing(8, "more")->sync()));
  world.run_for(20min);
  EXPECT_EQ(read_all("/f"), "new old more");
}

TEST_F(OneVersion, AnOpenFileNoticesGrowthAndOverwrites) {
  const auto reader = open("/f"), follower = open("/f", Accept::any);
  ASSERT_TRUE(run(begin_writing(8, "more")->close()));
  EXPECT_EQ(run(reader->read(4, 100)).value().view(), "old more");
  ASSERT_TRUE(run(filesystem->truncate("/f", 3)));
  EXPECT_EQ(code_of(reader->read(0, 1)), Code::conflict);
  EXPECT_EQ(code_of(reader->size()), Code::conflict);
  EXPECT_EQ(run(follower->size()), 3u);
  const auto writer = begin_writing(0, "a new log");
  EXPECT_EQ(run(follower->read(0, 100)).value().view(), "a new log");
}

TEST_F(OneVersion, AnOpenLogAndAnObjectHaveEveryAcknowledgedAppend) {
  append("one ");
  const auto reader = open("/log", Accept::closed);
  append("two");
  EXPECT_EQ(run(reader->read(0, 100)).value().view(), "one two");
  client::Objects objects(*filesystem);
  for (const auto use : {client::VersionReader::Use::content, client::VersionReader::Use::attributes})
    EXPECT_EQ(run(objects.look("/log", use)).value().size, 7u);
}

TEST_F(OneVersion, AnEndInDoubtIsAnErrorAfterTheSyncedBytes) {
  append("synced ");
  ASSERT_TRUE(run(filesystem->sync_appends("/log")));
  append(std::string(100'000, 'x'));
  cluster->power_cut_master();
  for (int i = 0; i < 3; ++i) cluster->power_cut_chunkserver(i);
  cluster->start_master();
  for (int i = 0; i < 2; ++i) cluster->start_chunkserver(i);
  world.run_for(30s);
  EXPECT_EQ(read_all("/log"), "synced unavailable");
  EXPECT_EQ(read_all("/log", Accept::any), "synced ");
  EXPECT_EQ(read_all("/f"), "old old ") << "the size of a closed file is exact";
  EXPECT_EQ(copy_over("/log", "/copy", Accept::growing), Code::unavailable);
  const auto reader = open("/log");
  EXPECT_EQ(run(reader->read(0, 100)).value().view(), "synced ");
  EXPECT_EQ(code_of(reader->read(7, 100)), Code::unavailable);
  EXPECT_EQ(code_of(reader->read(7, 0)), Code::unavailable);
  EXPECT_EQ(code_of(reader->read(6, 0)), Code::ok);
  cluster->start_chunkserver(2);
  world.run_for(60s);
  EXPECT_EQ(code_of(reader->size()), Code::ok);
}

}  // namespace

namespace mounts {
namespace {

struct ReaderMount : MountFixture {
  void SetUp() override {
    MountFixture::SetUp();
    ASSERT_TRUE(world.run(prepare(), 120s));
  }
  void TearDown() override {
    ASSERT_TRUE(world.run(end_reader(), 120s));
    MountFixture::TearDown();
  }
  Task<> prepare() {
    Random random(3);
    const Invitation invitation{"report", bus::kReader};
    const bus::Token token = co_await invite(scene.client(), random, invitation);
    scene.mount_keys[1] =
        co_await redeem(scene.network, world, random, invitation.name, token, key_pair(random), bus::kReader);
    reader.emplace(scene, 1, 2);
    file = co_await calls().open("db", Access::create);
    co_await file->write(0, "committed");
    co_await file->sync();
    query = co_await reader->calls.open("db", Access::read);
  }
  Task<> end_reader() {
    query.reset();
    co_await reader->unmount();
    reader.reset();
  }
  Code lock(const OpenFile& one, bool exclusive, bool blocking = false) {
    const Result<> locked =
        world.run(one->lock({.owner = 1, .lock = {.exclusive = exclusive}, .blocking = blocking}), 60s);
    return locked ? Code::ok : locked.error().code;
  }

  std::optional<MountProcess> reader;
  OpenFile query;
};

TEST_F(ReaderMount, ItsLocksExcludeWritersAndTheReverse) {
  ASSERT_EQ(lock(file, true), Code::ok);
  EXPECT_EQ(lock(query, false), Code::conflict);
  ASSERT_EQ(lock(file, false), Code::ok);
  ASSERT_EQ(lock(query, false), Code::ok);
  EXPECT_EQ(lock(file, true), Code::conflict);
  EXPECT_EQ(lock(query, true), Code::read_only);
  EXPECT_EQ(world.run(query->read_all(), 60s), "committed");
}

TEST_F(ReaderMount, ItCannotReadOnAfterAWriterHasTakenItsLock) {
  ASSERT_EQ(lock(query, false), Code::ok);
  const Instant asked = world.now();
  ASSERT_EQ(lock(file, true, true), Code::ok);
  EXPECT_GT(world.now() - asked, 20s);
  EXPECT_LT(world.now() - asked, 33s);
  EXPECT_FALSE(world.run(query->read_all(), 60s));
}

}  // namespace
}  // namespace mounts
}  // namespace gfs::sim
