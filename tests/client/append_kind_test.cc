// A file takes either records or raw appends, on an embedded cluster.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "base/log.h"
#include "client_cli/client/blocking.h"
#include "client_cli/client/record_writer.h"
#include "client_cli/embedded/cluster.h"

namespace gfs::client {
namespace {

using enum AppendKind;

class AppendKinds : public testing::Test {
 protected:
  AppendKinds() {
    log::set_level(log::Level::error);
    EXPECT_NE(mkdtemp(directory_.data()), nullptr);
    restart();
  }
  ~AppendKinds() override {
    stop();
    std::filesystem::remove_all(directory_);
  }
  void stop() {
    gfs_.reset();
    cluster_.reset();
  }
  void restart() {
    stop();
    cluster_ = embedded::Cluster::open({.directory = directory_}).value();
    gfs_ = std::make_unique<Blocking>(Settings{.master = cluster_->master()});
  }

  Result<> append(const std::string& path, AppendKind kind, const std::string& bytes = "data") {
    return gfs_->run<void>([&](Filesystem& fs) -> Task<> {
      const AppendOptions options{.kind = kind};
      const std::shared_ptr<Appender> log = co_await fs.open_appender(path, options);
      Bytes appended = Bytes::of(kind == records ? framed(bytes) : bytes);
      (void)co_await log->append(std::move(appended));
      co_await log->close();
    });
  }
  bool refuses(const std::string& path, AppendKind kind) {
    const Result<> appended = append(path, kind);
    return !appended && appended.error().code == Code::invalid_argument;
  }
  void write(const std::string& path, const std::string& bytes) {
    ASSERT_TRUE(gfs_->run<void>([&](Filesystem& fs) -> Task<> {
      const std::shared_ptr<File> file = co_await fs.open(path, Filesystem::Open::create);
      co_await file->write(0, Bytes::of(bytes));
      co_await file->close();
    }));
  }
  FileInfo stat(const std::string& path) {
    return gfs_->run<FileInfo>([&](Filesystem& fs) { return fs.stat(path); }).value();
  }

  std::string directory_ = (std::filesystem::temp_directory_path() / "gfs-kinds-XXXXXX").string();
  std::unique_ptr<embedded::Cluster> cluster_;
  std::unique_ptr<Blocking> gfs_;
};

TEST_F(AppendKinds, TheFirstAppendFixesTheKind) {
  ASSERT_TRUE(append("/queue", records));
  ASSERT_TRUE(append("/log", raw, framed("only looks like a record")));
  EXPECT_THAT(append("/queue", raw).error().message, testing::HasSubstr("/queue holds records"));
  EXPECT_THAT(append("/log", records).error().message, testing::HasSubstr("/log holds raw appends"));
  EXPECT_EQ(stat("/queue").size, framed("data").size());
  for (const char* path : {"/queue", "/log"})
    ASSERT_TRUE(gfs_->run<FileInfo>([&](Filesystem& fs) { return fs.truncate(path, 0); }));
  restart();
  EXPECT_TRUE(refuses("/queue", raw) && refuses("/log", records));
  EXPECT_TRUE(append("/queue", records) && append("/log", raw));
}

TEST_F(AppendKinds, ARefusedAppenderDoesNotStopTheOthersOfItsClient) {
  ASSERT_TRUE(append("/queue", records));
  EXPECT_TRUE(gfs_->run<void>([](Filesystem& fs) -> Task<> {
    const std::shared_ptr<Appender> lines = co_await fs.open_appender("/queue");
    RecordWriter writer(co_await fs.open_appender("/queue"));
    std::vector<Task<Appended>> both;
    both.push_back(lines->append(Bytes::of(std::string("line"))));
    both.push_back(writer.append("record"));
    const std::vector<Result<Appended>> results = co_await all_of(std::move(both));
    EXPECT_TRUE(!results[0] && results[1]);
  }));
}

// Mirrors and earlier releases append without a kind.
TEST_F(AppendKinds, ALogWithoutAKindIsJudgedByItsFirstBytes) {
  ASSERT_TRUE(append("/queue", unknown, framed("job")) && append("/queue", unknown, "a stray line"));
  ASSERT_TRUE(append("/log", unknown, "a line of some length"));
  EXPECT_TRUE(refuses("/queue", raw) && refuses("/log", records));
  EXPECT_TRUE(append("/queue", records) && append("/log", raw));
  EXPECT_TRUE(append("/queue", unknown) && append("/log", unknown));
}

TEST_F(AppendKinds, ACopyOfRecordsHoldsRecords) {
  write("/copy", framed("job"));
  EXPECT_TRUE(refuses("/copy", raw));
  EXPECT_FALSE(stat("/copy").appends);
  EXPECT_TRUE(append("/copy", records));
  for (const AppendKind kind : {records, raw}) {
    const std::string path = kind == raw ? "/text" : "/header";
    write(path, "a file that was never appended to");
    EXPECT_TRUE(append(path, kind) && refuses(path, kind == raw ? records : raw));
  }
}

}  // namespace
}  // namespace gfs::client
