// One kind of offset, in a whole cluster: a log with gaps agrees with a plain string of its bytes in every call.
#include <gmock/gmock.h>

#include "base/encoding/little_endian.h"
#include "client_cli/client/addresses.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/group_consumer.h"
#include "client_cli/client/record_writer.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

using client::Followed;
using client::framed;
using Open = client::Filesystem::Open;

// Two records fill a chunk, and leave a gap of about a quarter of it.
struct Offsets : ClusterTest {
  static constexpr std::uint64_t kChunk = 256 << 10, kFrame = 100'000;

  Offsets() {
    plan.chunk_size = kChunk;
    start(3);
  }

  template <class T>
  T must(Task<T> task) {
    Result<T> result = world.run(std::move(task), 120s);
    EXPECT_TRUE(result) << result.error().text();
    return std::move(result).value();
  }
  template <class T>
  Code code_of(Task<T> task) {
    const Result<T> result = world.run(std::move(task), 120s);
    return result ? Code::ok : result.error().code;
  }
  void append(int count) {
    client::RecordWriter writer(must(filesystem->open_appender("/log")));
    for (; count > 0; --count) {
      const std::string record(kFrame - client::kRecordHeader, ++letter);
      EXPECT_EQ(must(writer.append(record)).offset, content.size());
      content += framed(record);
    }
    must(writer.appender().close());
  }
  void write(client::File& file, std::uint64_t offset, std::uint64_t size) {
    const std::string bytes(size, ++letter);
    must(file.write(offset, Bytes::of(bytes)));
    must(file.sync());
    content.resize(std::max(content.size(), offset + size));
    content.replace(offset, size, bytes);
  }
  void expect_content() {
    EXPECT_EQ(must(filesystem->stat("/log")).size, content.size());
    EXPECT_EQ(must(filesystem->list("/")).at(0).size, content.size());
    EXPECT_EQ(must(filesystem->usage("/")).at(0).bytes, content.size());
    EXPECT_TRUE(get("/log").value() == content);
  }
  std::string rest_of(client::File& file) {
    std::string all;
    for (Bytes piece = must(file.next()); !piece.empty(); piece = must(file.next())) all += piece.view();
    return all;
  }
  static std::uint64_t address_of(std::uint64_t record) { return record / 2 * kChunk + record % 2 * kFrame; }

  std::string content;
  char letter = 'a';
};

TEST_F(Offsets, SizesAndReadsCountOnlyBytes) {
  append(7);
  expect_content();
  const auto file = must(filesystem->open("/log", Open::read));
  EXPECT_TRUE(rest_of(*file) == content);
  file->seek(4 * kFrame - 10);
  EXPECT_TRUE(rest_of(*file) == content.substr(4 * kFrame - 10));
}

TEST_F(Offsets, TruncationKeepsExactlyThatManyBytes) {
  append(7);
  for (const std::uint64_t size : {6 * kFrame + 5, 6 * kFrame, 4 * kFrame - 1, 9 * kFrame, 2 * kFrame}) {
    EXPECT_EQ(must(filesystem->truncate("/log", size)).size, size);
    content.resize(size);
    expect_content();
    append(1);
    expect_content();
  }
}

TEST_F(Offsets, WritesCrossGapsAndLeaveHoles) {
  append(5);
  const auto file = must(filesystem->open("/log", Open::write));
  write(*file, 2 * kFrame - 10, 2 * kFrame + 20);
  write(*file, content.size() - 10, kChunk);
  write(*file, content.size() + 2 * kChunk, 10);
  EXPECT_EQ(file->size(), content.size());
  expect_content();
  must(filesystem->truncate("/log", 3 * kFrame));
  content.resize(3 * kFrame);
  write(*must(filesystem->open("/log", Open::write)), content.size(), 10);
  expect_content();
}

TEST_F(Offsets, AnOpenFileNoticesThatTheGapsHaveMoved) {
  append(5);
  const auto file = must(filesystem->open("/log", Open::write));
  must(filesystem->truncate("/log", kFrame - 100));
  content.resize(kFrame - 100);
  append(4);
  const Result<Bytes> stale = world.run(file->read(2 * kFrame, 100), 60s);
  ASSERT_FALSE(stale);
  EXPECT_EQ(stale.error().code, Code::conflict);
  EXPECT_EQ(must(file->read(2 * kFrame, 100)).view(), content.substr(2 * kFrame, 100));
}

TEST_F(Offsets, AnOpenFileLearnsOfLaterGapsBeforeItWrites) {
  const auto in_gap = must(filesystem->open("/log", Open::create));
  const auto behind_gap = must(filesystem->open("/log", Open::write));
  append(5);
  write(*in_gap, 2 * kFrame + 10, 10);
  write(*behind_gap, 4 * kFrame + 10, 10);
  expect_content();
}

TEST_F(Offsets, AReaderOfRecordsContinuesBeyondNewGaps) {
  append(1);
  client::RecordReader reader(must(filesystem->open("/log", Open::read)));
  for (std::uint64_t i = 0; i < 7; ++i) {
    EXPECT_EQ(must(reader.next()).value().offset, i * kFrame);
    append(1);
  }
}

TEST_F(Offsets, AFollowerResumesAtARecordAndReportsACut) {
  append(7);
  client::RecordFollower follower(*filesystem, "/log", 4 * kFrame);
  for (std::uint64_t i = 4; i < 7; ++i) EXPECT_EQ(must(follower.next()).offset, i * kFrame);
  must(filesystem->truncate("/log", 3 * kFrame));
  const Followed cut = must(follower.next());
  EXPECT_EQ(cut.what, Followed::What::cut);
  EXPECT_EQ(cut.offset, 3 * kFrame);
  content.resize(3 * kFrame);
  append(1);
  EXPECT_EQ(must(follower.next()).offset, 3 * kFrame);
}

TEST_F(Offsets, AFollowerRefusesAnOldOffsetWhichCanBeConverted) {
  append(7);
  for (std::uint64_t record = 2; record <= 7; ++record) {
    client::RecordFollower follower(*filesystem, "/log", address_of(record));
    EXPECT_EQ(code_of(follower.begin()), Code::invalid_argument) << record;
    EXPECT_EQ(must(client::convert_old_offset(*filesystem, "/log", address_of(record))), record * kFrame);
  }
  EXPECT_EQ(code_of(client::convert_old_offset(*filesystem, "/log", address_of(7) + 1)), Code::invalid_argument);
  client::RecordFollower truncated(*filesystem, "/log", 7 * kFrame + 1);
  EXPECT_EQ(must(truncated.next()).what, Followed::What::cut);
}

TEST_F(Offsets, AFollowerResumesBeforeBytesThatAreNoRecord) {
  ASSERT_TRUE(put("/log", framed("one") + "rubbish" + framed("two")));
  client::RecordFollower follower(*filesystem, "/log", framed("one").size());
  EXPECT_EQ(must(follower.next()).bytes.view(), "two");
}

TEST_F(Offsets, GroupsAndJobIdsKeepTheirAddresses) {
  append(5);
  const InodeId inode = must(filesystem->stat("/log")).inode;
  client::GroupConsumer consumer(*filesystem, "/log", {.group = "g"});
  for (std::uint64_t record = 0; record < 5; ++record) {
    client::Job job = must(consumer.jobs(1)).at(0);
    EXPECT_EQ(job.offset, record * kFrame);
    job.done();
    const auto seen =
        must(filesystem->take_records({.inode = inode, .group = "g", .member = filesystem->new_client()}));
    EXPECT_EQ(seen.frontier, address_of(record) + kFrame);
    std::string text = "g";
    for (const std::uint64_t number : {inode.value, seen.generation, address_of(record)}) gfs::put(text, number);
    EXPECT_EQ(job.id(), client::job_id_of(text));
  }
  EXPECT_EQ(must(filesystem->groups()).groups.at(0).frontier, 5 * kFrame);
}

TEST_F(Offsets, TheEndOfALogIsFoundBehindExpiredChunks) {
  append(9);
  must(filesystem->set_retention({"/log", 0, 5 * kFrame}));
  world.run_for(30s);
  const InodeId inode = must(filesystem->stat("/log")).inode;
  client::ChunkReader& reader = filesystem->parts().reader;
  const auto find_end = [&] {
    return must(reader.find_end(inode, "/log", 0, client::ChunkReader::For::reading, world.now() + 60s)).offset();
  };
  EXPECT_EQ(find_end(), 9 * kFrame);
  EXPECT_EQ(code_of(reader.read_filled({inode, 0, "/log"}, 0, 1, world.now() + 60s)), Code::not_kept)
      << "it is not a hole";
  must(filesystem->truncate("/log", 4 * kFrame));
  EXPECT_EQ(find_end(), 4 * kFrame);
}

TEST_F(Offsets, ExpiredBytesAreNeitherReadNorWritten) {
  append(9);
  must(filesystem->set_retention({"/log", 0, 5 * kFrame}));
  world.run_for(30s);
  const auto file = must(filesystem->open("/log", Open::write));
  ASSERT_EQ(file->info().begin, 4 * kFrame);
  EXPECT_EQ(must(filesystem->policy("/log")).begin, 4 * kFrame);
  EXPECT_EQ(file->size(), content.size());
  EXPECT_TRUE(rest_of(*file) == content.substr(4 * kFrame));
  EXPECT_EQ(code_of(file->read(4 * kFrame - 1, 2)), Code::not_kept);
  EXPECT_EQ(code_of(file->write(4 * kFrame - 1, Bytes::of("x"))), Code::not_kept);
  EXPECT_EQ(code_of(filesystem->truncate("/log", 4 * kFrame - 1)), Code::not_kept);
  file->seek(0);
  EXPECT_EQ(code_of(file->next()), Code::not_kept);
  client::RecordFollower follower(*filesystem, "/log", kFrame);
  EXPECT_EQ(must(follower.next()).missed, 3 * kFrame);
  append(1);
}

}  // namespace
}  // namespace gfs::sim
