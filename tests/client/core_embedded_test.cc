// What the client library shares with the mount, on an embedded cluster.
#include "client_cli/client/follow.h"
#include "tests/client/embedded_fixture.h"

namespace gfs::client {
namespace {

class ClientCore : public EmbeddedTest {
 protected:
  void with_file(const std::function<Task<>(Filesystem&)>& test) {
    open();
    ASSERT_TRUE(put("/file", "0123456789"));
    const Result<> done = gfs_->run<void>(test);
    EXPECT_TRUE(done) << done.error().text();
  }
};

TEST_F(ClientCore, SettingAnAttributeRaisesTheCtime) {
  with_file([](Filesystem& fs) -> Task<> {
    const Filesystem::Details before = co_await fs.details("/file");
    co_await fs.set_xattr("/file", "user.tag", "value");
    const Filesystem::Details after = co_await fs.details("/file");
    EXPECT_GT(after.ctime_ns, before.ctime_ns);
    EXPECT_EQ(after.xattrs.at(0).value, "value");
    co_await fs.set_xattr("/file", "user.tag", std::nullopt);
    EXPECT_TRUE((co_await fs.details("/file")).xattrs.empty());
  });
}

TEST_F(ClientCore, AWriteBeyondALogsLastChunkLeavesAHole) {
  with_file([](Filesystem& fs) -> Task<> {
    (void)co_await (co_await fs.open_appender("/file"))->append(Bytes::of("a"));
    const auto file = co_await fs.open("/file", Filesystem::Open::write);
    co_await file->write(fs.chunk_size(), Bytes::of("b"));  // seals the first chunk
    co_await file->close();
    const auto reader = co_await fs.open("/file", Filesystem::Open::read);
    EXPECT_EQ((co_await reader->read(9, 3)).view(), std::string_view("9a\0", 3));
    EXPECT_EQ((co_await reader->read(fs.chunk_size() - 1, 3)).view(), std::string_view("\0b", 2));
    EXPECT_EQ((co_await fs.stat("/file")).size, fs.chunk_size() + 1);
  });
}

TEST_F(ClientCore, TruncatedBytesAreNotReadAsZeros) {
  with_file([](Filesystem& fs) -> Task<> {
    const auto file = co_await fs.open("/file", Filesystem::Open::read);
    (void)co_await fs.truncate("/file", 4);
    EXPECT_EQ((co_await file->read(0, 10)).view(), "0123");
    EXPECT_FALSE(co_await file->next().outcome());
    (void)co_await fs.truncate("/file", 6);
    EXPECT_EQ((co_await file->read(3, 10)).view(), std::string_view("3\0\0", 3));
  });
}

TEST_F(ClientCore, AFollowerWaitsForAnOvertakenWrite) {
  with_file([](Filesystem& fs) -> Task<> {
    const auto file = co_await fs.open("/file", Filesystem::Open::write);
    co_await file->write(14, Bytes::of("ef"));
    co_await file->sync();
    (void)co_await file->read_exactly(0, 16);
    EXPECT_EQ(file->first_unsettled(), 10u);
    Follower follower(fs, "/file", 8);
    EXPECT_EQ((co_await follower.next()).bytes.view(), "89");
    EXPECT_FALSE(co_await follower.now());
    co_await file->write(10, Bytes::of("ab"));
    EXPECT_EQ((co_await follower.next()).bytes.view(), "ab");
    co_await file->write(12, Bytes::of("cd"));
    EXPECT_EQ((co_await follower.next()).bytes.view(), "cdef");
  });
}

TEST_F(ClientCore, AFollowerBeyondTheEndIsTold) {
  with_file([](Filesystem& fs) -> Task<> {
    Follower follower(fs, "/file", 50);
    const Followed news = (co_await follower.now()).value_or(Followed());
    EXPECT_EQ(news.what, Followed::What::cut);
    EXPECT_EQ(news.offset, 10u);
  });
}

}  // namespace
}  // namespace gfs::client
