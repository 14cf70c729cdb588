// A batch of writes means the same as its writes in separate requests.
#include "bus/messages/client/write_batch.h"

#include "tests/chunkserver/server_fixture.h"

namespace gfs::chunkserver {
namespace {

struct BatchScenario : ServerTest {
  void SetUp() override {
    start(3);
    ASSERT_TRUE(configure(1, {0, 1, 2}, true) && write({0, 1, 2}, 1, 0, "........") && sync(0, 1));
  }
  bus::WriteBatch batch_of(const std::vector<std::pair<std::uint64_t, std::string>>& writes) {
    bus::WriteBatch batch{chunk, Version{1}, {}, 0, true};
    std::string bytes;
    for (const auto& [offset, text] : writes) {
      batch.writes.push_back({next_request().sequence, offset, text.size(), wire_checksums(offset, Bytes::of(text))});
      bytes += text;
    }
    batch.payload = Bytes::of(std::move(bytes));
    return batch;
  }
  Result<bus::WriteBatch::Reply> send(bus::WriteBatch batch) {
    bus::CallOptions options;
    options.request = {client_id, 1};
    return ask(nodes[0]->control(), std::move(batch), options);
  }
  std::vector<Code> codes_of(bus::WriteBatch batch) {
    const bus::WriteBatch::Reply reply = send(std::move(batch)).value();
    std::vector<Code> codes;
    for (const std::uint16_t code : reply.codes) codes.push_back(static_cast<Code>(code));
    return codes;
  }
};

TEST_F(BatchScenario, EachWriteGetsASerialAndTheLastOneTheSync) {
  const bus::WriteBatch::Reply reply = send(batch_of({{0, "a"}, {3, "bb"}, {8, "c"}})).value();
  EXPECT_EQ(reply.serials, (std::vector<Serial>{{2}, {3}, {4}}));
  EXPECT_EQ(reply.lengths, (std::vector<std::uint64_t>{8, 8, 9}));
  EXPECT_TRUE(reply.synced);
  EXPECT_EQ(read(0, 1), "a..bb...c");
  expect_equal({0, 1, 2});
}

TEST_F(BatchScenario, ARepeatDoesNotUndoALaterWrite) {
  const bus::WriteBatch batch = batch_of({{0, "a"}, {3, "b"}});
  const std::vector<Serial> serials = send(batch).value().serials;
  ASSERT_TRUE(write({0, 1, 2}, 1, 0, "later"));
  EXPECT_EQ(send(batch).value().serials, serials);
  EXPECT_EQ(world.run(order({client_id, batch.writes[1].sequence}, 0, 1, 3, "b")).value().serial, serials[1])
      << "alone";
  EXPECT_EQ(read(0, 1), "later...");
}

TEST_F(BatchScenario, EachWriteHasItsOwnOutcome) {
  bus::WriteBatch batch = batch_of({{0, "a"}, {1, "b"}, {UINT64_MAX - 1, "c"}, {3, "d"}});
  batch.floor = batch.writes[1].sequence;
  EXPECT_EQ(codes_of(batch), (std::vector{Code::expired, Code::ok, Code::invalid_argument, Code::ok}));
  EXPECT_EQ(read(0, 1), ".b.d....");
}

TEST_F(BatchScenario, AFailedMemberIsNamed) {
  nodes[2]->kill();
  const bus::WriteBatch::Reply reply = send(batch_of({{0, "a"}, {3, "b"}})).value();
  EXPECT_FALSE(reply.synced);
  EXPECT_EQ(static_cast<Code>(reply.codes.at(1)), Code::replica_failed);
  EXPECT_TRUE(reply.why.at(1).at(0).contains(nodes[2]->control()));
}

TEST_F(BatchScenario, AMalformedBatchChangesNothing) {
  for (const std::uint64_t size : {std::uint64_t{0}, std::uint64_t{1}, std::uint64_t{3}, UINT64_MAX}) {
    bus::WriteBatch batch = batch_of({{0, "a"}, {3, "bb"}});
    batch.writes[1].size = size;
    EXPECT_EQ(send(batch).error().code, Code::invalid_argument) << size;
  }
  EXPECT_EQ(send(batch_of({})).error().code, Code::invalid_argument);
  EXPECT_EQ(send(batch_of({bus::WriteBatch::kWritesMax + 1, {0, "a"}})).error().code, Code::invalid_argument);
  EXPECT_EQ(read(0, 1), "........");
}

TEST_F(BatchScenario, ATicketMustCoverAllWrites) {
  const bus::Places::Part part = batch_of({{5, "a"}, {9, "bb"}, {2, "c"}}).places().part.value_or(bus::Places::Part());
  EXPECT_EQ(std::tuple(part.begin, part.end, part.changes), std::tuple(2, 11, true));
}

}  // namespace
}  // namespace gfs::chunkserver
