// What a mirror needs from a cluster: copies of logs with the same offsets, and block checksums.
#include "client_cli/client/log_copy.h"

#include <gmock/gmock.h>

#include "base/encoding/crc32c.h"
#include "base/encoding/hash64.h"
#include "client_cli/client/addresses.h"
#include "client_cli/client/block_sums.h"
#include "client_cli/client/record_reader.h"
#include "client_cli/client/record_writer.h"
#include "tests/client/embedded_fixture.h"

namespace gfs::client {
namespace {

using testing::ElementsAre;
using testing::Pair;

constexpr std::uint64_t kLogChunk = 64 * MiB;

class LogCopy : public EmbeddedTest {
 protected:
  using Records = std::vector<std::pair<std::uint64_t, std::string>>;

  void SetUp() override { open(); }

  void run(std::function<Task<>(Filesystem&)> work) {
    const Result<> done = gfs_->run<void>(std::move(work));
    EXPECT_TRUE(done) << done.error().text();
  }
  static Task<> write(LogWriter& log, std::uint64_t offset, std::string record) {
    co_await log.append(offset, Bytes::of(framed(record)));
    co_await log.sync();
  }
  static Task<Code> outcome_of_write(LogWriter& log, std::uint64_t offset, std::string record) {
    const Result<> done = co_await write(log, offset, std::move(record)).outcome();
    co_return done ? Code::ok : done.error().code;
  }
  // Copies at most `pieces` pieces of /log to /copy, and returns their sizes.
  static Task<std::vector<std::size_t>> copy(Filesystem& fs, std::size_t pieces) {
    const std::shared_ptr<File> source = co_await open_by_address(fs, "/log");
    const std::unique_ptr<LogWriter> target = co_await LogWriter::open(fs, "/copy");
    std::vector<std::size_t> sizes;
    while (sizes.size() < pieces) {
      Written piece = co_await read_log(*source, target->end());
      if (piece.bytes.empty()) break;
      sizes.push_back(piece.bytes.size());
      co_await target->append(piece.offset, std::move(piece.bytes), piece.gaps);
    }
    co_await target->sync();
    co_return sizes;
  }
  static Task<Records> records(Filesystem& fs, std::string path) {
    RecordReader reader(co_await fs.open(std::move(path), Filesystem::Open::read));
    Records all;
    while (const std::optional<Record> one = co_await reader.next()) all.emplace_back(one->offset, one->bytes.str());
    co_return all;
  }
};

TEST_F(LogCopy, PiecesEndAtRecordBorders) {
  run([](Filesystem& fs) -> Task<> {
    RecordWriter writer(co_await fs.open_appender("/log"));
    for (const std::uint64_t size : {600'000, 600'000, 2'500'000, 10})
      (void)co_await writer.append(content(size, size));
    const std::string like_a_header = framed(std::string(100, 'x')).substr(0, 20);
    (void)co_await writer.appender().append(Bytes::of(like_a_header));
    EXPECT_THAT(co_await copy(fs, 2), ElementsAre(600'016, 600'016));
    EXPECT_THAT(co_await copy(fs, 9), ElementsAre(2'500'016, 26, 20)) << "a new writer continues at the end";
    EXPECT_THAT(co_await copy(fs, 9), ElementsAre());
    EXPECT_TRUE(co_await get(fs, "/log") == co_await get(fs, "/copy"));
    const FileInfo info = co_await fs.stat_at_master("/copy");
    EXPECT_TRUE(info.appends);
    EXPECT_EQ(info.size, 3'700'094u);
  });
}

TEST_F(LogCopy, GapsAndAnExpiredHeadKeepTheOffsets) {
  run([](Filesystem& fs) -> Task<> {
    const std::unique_ptr<LogWriter> log = co_await LogWriter::open(fs, "/log");
    constexpr std::uint64_t kExpiredGaps = 12345, kBegin = 500 * kLogChunk - kExpiredGaps;
    co_await log->append(500 * kLogChunk, Bytes::of(framed("first")), kExpiredGaps);
    co_await write(*log, 501 * kLogChunk, "second");
    co_await write(*log, 504 * kLogChunk, "third");
    (void)co_await copy(fs, 1);
    (void)co_await copy(fs, 9);
    EXPECT_THAT(co_await records(fs, "/copy"),
                ElementsAre(Pair(kBegin, "first"), Pair(kBegin + 21, "second"), Pair(kBegin + 43, "third")));
    EXPECT_EQ((co_await fs.stat("/copy")).begin, kBegin);
    EXPECT_EQ((co_await fs.stat("/copy")).end_address(), 504 * kLogChunk + 21);
    const std::shared_ptr<File> file = co_await fs.open("/copy", Filesystem::Open::read);
    std::size_t bytes = 0;
    for (Bytes piece = co_await file->next(); !piece.empty(); piece = co_await file->next()) bytes += piece.size();
    EXPECT_EQ(bytes, 3 * kRecordHeader + 16) << "the gaps do not read as zeros";
  });
}

TEST_F(LogCopy, ASecondWriterCannotDuplicateARecord) {
  run([](Filesystem& fs) -> Task<> {
    const std::unique_ptr<LogWriter> first = co_await LogWriter::open(fs, "/copy");
    const std::unique_ptr<LogWriter> second = co_await LogWriter::open(fs, "/copy");
    co_await write(*first, 0, "once");
    EXPECT_EQ(co_await outcome_of_write(*second, 0, "once"), Code::conflict);
    EXPECT_EQ(co_await outcome_of_write(*second, second->end(), "next"), Code::conflict) << "the error is permanent";
    const std::unique_ptr<LogWriter> third = co_await LogWriter::open(fs, "/copy");
    co_await write(*first, first->end(), "more");
    EXPECT_EQ(co_await outcome_of_write(*third, kLogChunk, "later"), Code::conflict) << "it would seal at another end";
    EXPECT_THAT(co_await records(fs, "/copy"), ElementsAre(Pair(0, "once"), Pair(20, "more")));
  });
}

TEST_F(LogCopy, ACopyThatIsSealedTooEarlyCannotContinue) {
  run([](Filesystem& fs) -> Task<> {
    const std::unique_ptr<LogWriter> first = co_await LogWriter::open(fs, "/copy");
    co_await write(*first, 0, "a");
    const std::unique_ptr<LogWriter> second = co_await LogWriter::open(fs, "/copy");
    co_await write(*first, kLogChunk, "b");
    EXPECT_EQ(co_await outcome_of_write(*second, second->end(), "c"), Code::sealed);
    EXPECT_EQ(co_await outcome_of_write(*first, first->end() + 1, "d"), Code::invalid_argument);
  });
}

TEST_F(LogCopy, APackedFileAndASnapshotsSourceContinueAsLogs) {
  run([](Filesystem& fs) -> Task<> {
    std::vector<Filesystem::SmallFile> small{{"/other", Bytes::of("other")}, {"/copy", Bytes::of(framed("a"))}};
    (void)co_await fs.store_small(std::move(small));
    const std::shared_ptr<File> packed = co_await fs.open("/copy", Filesystem::Open::read);
    EXPECT_TRUE((co_await block_sums(*packed, 0, false)).packed);
    const std::unique_ptr<LogWriter> log = co_await LogWriter::open(fs, "/copy");
    co_await write(*log, 17, "b");
    (void)co_await fs.create_snapshot("/copy", "before");
    co_await write(*log, 34, "c");
    (void)co_await fs.create_snapshot("/copy", "after");
    co_await write(*log, kLogChunk, "d");
    EXPECT_THAT(co_await records(fs, "/copy"), ElementsAre(Pair(0, "a"), Pair(17, "b"), Pair(34, "c"), Pair(51, "d")));
    EXPECT_THAT(co_await records(fs, "/.snapshots/before"), ElementsAre(Pair(0, "a"), Pair(17, "b")));
  });
}

TEST_F(LogCopy, ALogThatIsTruncatedToItsBeginAcceptsAppends) {
  run([](Filesystem& fs) -> Task<> {
    const std::unique_ptr<LogWriter> log = co_await LogWriter::open(fs, "/log");
    co_await write(*log, 2 * kLogChunk, "old");
    (void)co_await fs.truncate("/log", 2 * kLogChunk);
    RecordWriter writer(co_await fs.open_appender("/log"));
    EXPECT_EQ((co_await writer.append("new")).offset, 2 * kLogChunk);
  });
}

TEST_F(LogCopy, BlockSumsDescribeTheBytes) {
  run([](Filesystem& fs) -> Task<> {
    const std::string text = content(65536 + 5, 1);
    co_await put(fs, "/f", Bytes::of(text));
    const std::shared_ptr<File> file = co_await fs.open("/f", Filesystem::Open::read);
    const BlockSums sums = co_await block_sums(*file, 0, true);
    EXPECT_EQ(sums.length, text.size());
    EXPECT_THAT(sums.checksums, ElementsAre(crc32c(text.data(), 65536), crc32c(text.data() + 65536, 5)));
    EXPECT_THAT(sums.hashes, ElementsAre(hash64(text.data(), 65536), hash64(text.data() + 65536, 5)));
    EXPECT_EQ((co_await block_sums(*file, 1, true)).length, 0u);
  });
}

TEST_F(LogCopy, ASyncRunsConcurrentlyWithAppends) {
  run([](Filesystem& fs) -> Task<> {
    const std::unique_ptr<LogWriter> log = co_await LogWriter::open(fs, "/copy");
    co_await log->append(0, Bytes::of(framed("a")));
    const auto more = [](LogWriter& writer) -> Task<> {
      for (int i = 0; i < 40; ++i) co_await writer.append(writer.end(), Bytes::of(framed("b")));
      co_await writer.append(kLogChunk, Bytes::of(framed("c")));
    };
    std::vector<Task<>> both;
    both.push_back(log->sync());
    both.push_back(more(*log));
    for (Result<>& done : co_await all_of(std::move(both))) co_await std::move(done);
    co_await log->sync();
    EXPECT_EQ((co_await records(fs, "/copy")).size(), 42u);
    EXPECT_EQ((co_await fs.stat_at_master("/copy")).size, 42 * 17u);
  });
}

}  // namespace
}  // namespace gfs::client
