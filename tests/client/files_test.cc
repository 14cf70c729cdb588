// Files that appear when they are complete, links and attributes, through the client library on a real cluster.
#include "client_cli/client/follow.h"
#include "tests/client/embedded_fixture.h"

namespace gfs::client {
namespace {

class Files : public EmbeddedTest {
 protected:
  using Finish = Filesystem::Finish;
  using Open = Filesystem::Open;

  static Task<FileInfo> store(Filesystem& fs, std::string path, std::string text, Finish how) {
    std::shared_ptr<File> file = co_await fs.begin_file(path);
    Bytes bytes = Bytes::of(std::move(text));
    co_await file->append(std::move(bytes));
    EXPECT_FALSE(co_await fs.exists(path));
    co_return co_await fs.finish_file(file, path, how);
  }
  static Task<> give_up(Filesystem& fs, std::string path) {
    std::shared_ptr<File> file = co_await fs.begin_file(path);
    Bytes bytes = Bytes::of(std::string("half"));
    co_await file->append(std::move(bytes));
    co_await fs.drop_file(file);
    EXPECT_FALSE(co_await fs.finish_file(file, path, {}).outcome());
  }
  Result<FileInfo> store(const std::string& path, const std::string& text, Finish how = {}) {
    return gfs_->run<FileInfo>([&](Filesystem& fs) { return store(fs, path, text, how); });
  }
  Result<FileInfo> link(const std::string& path, const std::string& target) {
    return gfs_->run<FileInfo>([&](Filesystem& fs) { return fs.make_link(path, target, {}); });
  }
  Result<FileInfo> stat(const std::string& path) {
    return gfs_->run<FileInfo>([&](Filesystem& fs) { return fs.stat(path); });
  }
};

TEST_F(Files, AppearWhenTheyAreComplete) {
  open();
  Result<FileInfo> stored = store("/f", "hello", {.attributes = {.mode = 0600, .mtime_ms = 5}});
  ASSERT_TRUE(stored) << stored.error().text();
  EXPECT_EQ(stored->size, 5u);
  EXPECT_EQ(stat("/f")->mode, 0600);
  EXPECT_EQ(stat("/f")->mtime_ms, 5);
  EXPECT_EQ(*get("/f"), "hello");
  ASSERT_TRUE(gfs_->run<void>([&](Filesystem& fs) { return give_up(fs, "/g"); }));
  EXPECT_EQ(stat("/g").error().code, Code::not_found);
}

TEST_F(Files, SmallOnesAreStoredTogether) {
  open();
  std::vector<Filesystem::SmallFile> files;
  for (std::size_t i = 0; i < 300; ++i)
    files.push_back({fmt::format("/f{}", i), Bytes::of(content(i * 97 % 9000, i)), {.attributes = {.mode = 0640}}});
  files.push_back({"/none/f", Bytes::of(std::string("x")), {}});
  files.push_back({"/f7", Bytes::of(std::string("x")), {}});
  files.push_back({"/f8", Bytes::of(std::string("new")), {.replace = true}});
  files.push_back({"/large", Bytes::of(content(MiB, 7)), {}});
  using Results = std::vector<Result<>>;
  Result<Results> stored = gfs_->run<Results>([&](Filesystem& fs) { return fs.store_small(files); });
  ASSERT_TRUE(stored) << stored.error().text();
  for (std::size_t i = 0; i < 300; ++i) {
    ASSERT_TRUE((*stored)[i]) << i << (*stored)[i].error().text();
    EXPECT_EQ(*get(files[i].path), i == 8 ? "new" : content(i * 97 % 9000, i)) << i;
  }
  EXPECT_TRUE(stat("/f5")->packed);
  EXPECT_EQ((*stored)[300].error().code, Code::not_found);
  EXPECT_EQ((*stored)[301].error().code, Code::already_exists);
  EXPECT_TRUE((*stored)[302]);
  EXPECT_EQ(*get("/large"), content(MiB, 7));
  // A file that is written to leaves the pack.
  const auto change = [](Filesystem& fs) -> Task<> {
    std::shared_ptr<File> file = co_await fs.open("/f5", Open::write);
    Bytes bytes = Bytes::of(std::string("changed"));
    co_await file->write(0, std::move(bytes));
    co_await file->close();
  };
  ASSERT_TRUE(gfs_->run<void>(change));
  EXPECT_EQ(*get("/f5"), "changed" + content(5 * 97, 5).substr(7));
  EXPECT_EQ(*get("/f6"), content(6 * 97, 6));
}

TEST_F(Files, LinksAreFollowedOnTheWayAndWhenAFileIsOpened) {
  open();
  ASSERT_TRUE(gfs_->run<FileInfo>([](Filesystem& fs) { return fs.make_directory("/v1/x", true); }));
  ASSERT_TRUE(store("/v1/x/f", "hello"));
  ASSERT_TRUE(link("/current", "v1"));
  ASSERT_TRUE(link("/v1/l", "../current/./x/f"));
  ASSERT_TRUE(link("/round", "/round"));
  EXPECT_EQ(*get("/current/x/f"), "hello");
  EXPECT_EQ(*get("/v1/l"), "hello");
  EXPECT_EQ(stat("/current")->target, "v1") << "the link itself";
  EXPECT_EQ(stat("/current/x/f")->size, 5u);
  ASSERT_TRUE(put("/current/new", "there"));
  EXPECT_EQ(*get("/v1/new"), "there");
  EXPECT_EQ(get("/round").error().code, Code::invalid_argument);
  EXPECT_EQ(get("/current/none").error().code, Code::not_found);
  ASSERT_TRUE(gfs_->run<bus::Remove::Reply>([](Filesystem& fs) { return fs.remove("/current"); }));
  EXPECT_EQ(*get("/v1/x/f"), "hello") << "only the link is gone";
}

// A follower must not compare the file with the link itself, which would make it retry forever.
TEST_F(Files, CanBeFollowedThroughALink) {
  open();
  ASSERT_TRUE(store("/f", "hello"));
  ASSERT_TRUE(link("/l", "/f"));
  const Result<Followed> news = gfs_->run<Followed>([](Filesystem& fs) -> Task<Followed> {
    Follower follower(fs, "/l");
    Task<Followed> next = follower.next();
    co_return co_await with_deadline(fs.executor(), fs.executor().now() + 20s, "following", std::move(next));
  });
  ASSERT_TRUE(news) << news.error().text();
  EXPECT_EQ(news->bytes.view(), "hello");
}

}  // namespace
}  // namespace gfs::client
