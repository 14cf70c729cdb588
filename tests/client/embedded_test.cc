// The client library with real servers: an embedded cluster with real threads, sockets and disks. Files of all sizes
// are written, read back, and read again after a restart; invalid settings are refused clearly.
#include <gtest/gtest.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <future>
#include <thread>

#include "base/encoding/crc32c.h"
#include "base/units.h"
#include "client_cli/client/blocking.h"
#include "client_cli/embedded/cluster.h"
#include "tests/client/embedded_fixture.h"

namespace gfs::client {
namespace {

using Open = Filesystem::Open;

using Embedded = EmbeddedTest;

TEST_F(Embedded, FilesOfAllSizesAreReadBackAlsoAfterReopening) {
  open();
  const std::uint64_t sizes[] = {0, 1, 65535, 65536, 65537, MiB - 1, MiB, MiB + 1, 3 * MiB + 12345};
  for (std::uint64_t size : sizes) {
    std::string path = fmt::format("/f{}", size);
    Result<> written = put(path, content(size, size));
    ASSERT_TRUE(written) << size << ": " << written.error().text();
    Result<std::string> back = get(path);
    ASSERT_TRUE(back) << size << ": " << back.error().text();
    ASSERT_TRUE(*back == content(size, size)) << size;
  }
  close();
  open();
  for (std::uint64_t size : sizes) {
    Result<std::string> back = get(fmt::format("/f{}", size));
    ASSERT_TRUE(back) << size << ": " << back.error().text();
    ASSERT_TRUE(*back == content(size, size)) << size;
  }
  Result<std::vector<FileInfo>> list = gfs_->run<std::vector<FileInfo>>([](Filesystem& fs) { return fs.list("/"); });
  ASSERT_TRUE(list);
  EXPECT_EQ(list->size(), std::size(sizes));
}

TEST_F(Embedded, AFileOfTwoChunksIsReadBack) {
  open();
  std::string text = content(64 * MiB + 100001, 5);
  Result<> written = put("/large", text);
  ASSERT_TRUE(written) << written.error().text();
  Result<std::string> back = get("/large");
  ASSERT_TRUE(back) << back.error().text();
  EXPECT_EQ(back->size(), text.size());
  EXPECT_EQ(crc32c(*back), crc32c(text));
  auto chunks = gfs_->run<std::vector<bus::ListChunks::Chunk>>([](Filesystem& fs) { return fs.chunks("/large"); });
  ASSERT_TRUE(chunks) << chunks.error().text();
  ASSERT_EQ(chunks->size(), 2u);
  for (const bus::ListChunks::Chunk& chunk : *chunks) EXPECT_EQ(chunk.members.size(), 3u);
}

Task<std::string> write_here_and_there(Filesystem& fs) {
  std::shared_ptr<File> file = co_await fs.open("/sparse", Open::create_new);
  co_await file->write(200000, Bytes::of("far"));
  co_await file->write(10, Bytes::of("near"));
  co_await file->write(12, Bytes::of("XY"));
  FileInfo info = co_await fs.stat("/sparse");  // not synced yet
  if (info.size != 200003) co_await fail(Code::internal, "stat says {}", info.size);
  co_await file->sync();
  Bytes all = co_await file->read(0, 1000000);
  co_return all.str();
}

TEST_F(Embedded, OverwritesAndHoles) {
  open();
  Result<std::string> got = gfs_->run<std::string>(write_here_and_there);
  ASSERT_TRUE(got) << got.error().text();
  std::string expected(200003, '\0');
  expected.replace(10, 4, "neXY");
  expected.replace(200000, 3, "far");
  EXPECT_TRUE(*got == expected);
}

TEST_F(Embedded, ASecondClusterInTheDirectoryIsRefused) {
  open();
  Result<std::unique_ptr<embedded::Cluster>> second = embedded::Cluster::open({.directory = directory_});
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, Code::in_use) << second.error().text();
}

TEST_F(Embedded, ADirectoryThatCannotBeWrittenIsNamed) {
  std::string file = directory_ + "/file";
  {
    std::unique_ptr<FILE, int (*)(FILE*)> made(fopen(file.c_str(), "w"), fclose);
  }
  Result<std::unique_ptr<embedded::Cluster>> opened = embedded::Cluster::open({.directory = file});
  ASSERT_FALSE(opened);
  EXPECT_NE(opened.error().message.find(file), std::string::npos) << opened.error().text();
  std::string locked = directory_ + "/locked";
  ASSERT_EQ(mkdir(locked.c_str(), 0555), 0);
  ASSERT_EQ(chmod(directory_.c_str(), 0755), 0);
  setfsuid(65534);  // root could write anyway; for other users this does nothing
  opened = embedded::Cluster::open({.directory = locked});
  setfsuid(geteuid());
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().code, Code::read_only) << opened.error().text();
}

TEST_F(Embedded, SettingsOutOfBoundsAreRefused) {
  EXPECT_EQ(embedded::Cluster::open({.directory = ""}).error().code, Code::invalid_argument);
  EXPECT_EQ(embedded::Cluster::open({.directory = directory_, .chunkservers = 0}).error().code, Code::invalid_argument);
}

TEST(Blocking, DestroyingTheClientCancelsRunningWork) {
  auto gfs = std::make_unique<Blocking>(Settings{.master = "inproc://nobody-listens-here"});
  std::promise<void> begun;
  std::thread waiter([&] {
    Result<FileInfo> info = gfs->run<FileInfo>([&](Filesystem& fs) {
      begun.set_value();
      return fs.stat("/");
    });
    EXPECT_EQ(info.error().code, Code::cancelled) << info.error().text();
  });
  begun.get_future().wait();
  gfs.reset();
  waiter.join();
}

}  // namespace
}  // namespace gfs::client
