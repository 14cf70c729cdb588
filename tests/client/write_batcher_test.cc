// The writes before a sync share a request, and each is retried by itself.
#include "bus/messages/client/write_batch.h"
#include "client_cli/client/io/open_file.h"
#include "tests/client/fake_cluster.h"

namespace gfs::client::fake {
namespace {

struct BatchedWrites : Cluster {
  void SetUp() override {
    servers[0].endpoint->serve<&BatchedWrites::write_batch>(*this);
    file = std::static_pointer_cast<OpenFile>(open());
    ASSERT_TRUE(run(file->write(0, Bytes::of("....."))));
    servers[0].calls.clear();
    servers[0].requests.clear();
  }
  void TearDown() override { file.reset(); }

  // Applies all writes but the second one.
  Task<bus::WriteBatch::Reply> write_batch(bus::WriteBatch ask, bus::Caller caller) {
    const Fault fault = co_await servers[0].before("batch");
    bus::WriteBatch::Reply reply;
    reply.texts.resize(ask.writes.size());
    reply.why.resize(ask.writes.size());
    reply.why_fields.resize(ask.writes.size());
    reply.serials.resize(ask.writes.size());
    reply.lengths.resize(ask.writes.size(), 5);
    for (std::size_t i = 0; i < ask.writes.size(); ++i) {
      servers[0].requests.push_back({caller.request.client, ask.writes[i].sequence});
      reply.codes.push_back(static_cast<std::uint16_t>(i == 1 ? Code::overloaded : Code::ok));
      if (i == 1) continue;
      servers[0].chunks[ask.handle].at(ask.writes[i].offset) = ask.payload.view().at(i);
      servers[0].applied.insert({caller.request.client, ask.writes[i].sequence});
    }
    co_await servers[0].after(fault);
    co_return reply;
  }
  void write_three(const std::string& text) {
    std::vector<Task<>> writes;
    for (const std::uint64_t offset : {0, 2, 4}) {
      writes.push_back(
          file->write(offset, Bytes::of(text), offset < 4 ? SyncHint::after_more_writes : SyncHint::after_this_write));
    }
    const std::vector<Result<>> results = run(all_of(std::move(writes))).value();
    for (const Result<>& result : results) EXPECT_TRUE(result) << result.error().text();
    EXPECT_EQ(servers[0].chunks[{100}], fmt::format("{0}.{0}.{0}", text));
  }

  std::shared_ptr<OpenFile> file;
};

TEST_F(BatchedWrites, OnlyTheFailedWriteIsRepeated) {
  write_three("a");
  ASSERT_EQ(servers[0].requests.size(), 4);
  EXPECT_EQ(servers[0].requests[3], servers[0].requests[1]);
}

TEST_F(BatchedWrites, KeepTheirRequestIdsIfTheReplyIsLost) {
  servers[0].faults["batch"].push_back({.done = true, .silent = true});
  write_three("a");
  EXPECT_EQ(servers[0].applied.size(), 4);
}

}  // namespace
}  // namespace gfs::client::fake
