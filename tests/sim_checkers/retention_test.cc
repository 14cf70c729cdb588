// Retention in a simulated cluster: what readers, consumers and writers see after the chunks they need were deleted.
#include "base/runtime/task_group.h"
#include "client_cli/client/follow.h"
#include "client_cli/client/group_consumer.h"
#include "client_cli/client/record_format.h"
#include "client_cli/client/record_reader.h"
#include "client_cli/client/whole/version_reader.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

using client::Appended;
using client::Appender;
using client::AppendOptions;
using client::Followed;
using client::Record;

constexpr std::uint64_t kChunk = 256 << 10;

struct Retaining : ClusterTest {
  Retaining() { plan.chunk_size = kChunk; }
  ~Retaining() override { log.reset(); }

  Task<> append(int count) {
    if (!log) log = co_await filesystem->open_appender("/log");
    for (; count > 0; --count) {
      Bytes record = Bytes::of(client::framed(fmt::format("{} {}", made++, std::string(5000, 'x'))));
      (void)co_await log->append(std::move(record));
    }
  }
  // Lets retention trim the file, and returns its first remaining offset.
  std::uint64_t let_go(std::uint64_t kept) {
    EXPECT_TRUE(world.run(filesystem->set_retention({"/log", 0, kept}), 10s));
    world.run_for(30s);
    const Result<client::FileInfo> info = world.run(filesystem->stat("/log"), 10s);
    EXPECT_TRUE(info && info->begin > 0 && info->size - info->begin >= kept);
    return info ? info->begin : 0;
  }
  // Reads all records from `offset` on. `missed` receives the number of expired bytes that the first record reports.
  Task<int> read(std::uint64_t offset, std::uint64_t* missed) {
    std::shared_ptr<client::File> file = co_await filesystem->open("/log", client::Filesystem::Open::read);
    client::RecordReader reader(file, offset);
    int records = 0;
    while (std::optional<Record> record = co_await reader.next()) {
      if (records++ == 0) *missed = record->missed;
    }
    co_return records;
  }
  Task<int> consume(std::size_t most) {
    client::GroupConsumer consumer(*filesystem, "/log", {.group = "g", .lease = 2s, .records = 7});
    int records = 0;
    while (records < static_cast<int>(most)) {
      records += static_cast<int>((co_await consumer.next()).size());
      co_await consumer.acknowledge();
    }
    co_return records;
  }
  static Task<Appended> append_as(client::Filesystem& writer, AppendOptions options) {
    std::shared_ptr<Appender> appender = co_await writer.open_appender("/log", options);
    Bytes record = Bytes::of("the first record");
    co_return co_await appender->append_as(1, std::move(record));
  }

  std::shared_ptr<Appender> log;
  int made = 0;
};

TEST_F(Retaining, ExpiredBytesFailADownloadAndTheNextOneSkipsThem) {
  start(3);
  ASSERT_TRUE(world.run(append(300), 120s));
  ASSERT_TRUE(world.run(log->sync(), 60s));
  client::VersionReader download(*filesystem, "/log");
  ASSERT_TRUE(world.run(download.open({.path = "/log"}), 60s));
  const std::uint64_t begin = let_go(kChunk);
  EXPECT_EQ(world.run(download.read(0, 10), 60s).error().code, Code::not_kept);
  ASSERT_TRUE(world.run(download.open({.path = "/log"}), 60s));
  EXPECT_EQ(download.begin(), begin);
  EXPECT_EQ(world.run(download.read(begin - 1, 10), 60s).error().code, Code::not_kept);
  EXPECT_EQ(client::record_at(world.run(download.read(begin, 6000), 60s).value().view()).what,
            client::RecordFound::What::record);
}

TEST_F(Retaining, LateReadersGoOnWhereTheFileBegins) {
  start(3);
  ASSERT_TRUE(world.run(append(300), 120s));
  client::RecordFollower follower(*filesystem, "/log", 0);
  ASSERT_TRUE(world.run(follower.next(), 10s));
  ASSERT_EQ(world.run(consume(1), 10s).value(), 7);
  const std::uint64_t begin = let_go(kChunk);

  std::shared_ptr<client::File> file = world.run(filesystem->open("/log", client::Filesystem::Open::read), 10s).value();
  const Result<Bytes> gone = world.run(file->read(begin - 10, 20), 60s);
  ASSERT_FALSE(gone);
  EXPECT_EQ(gone.error().code, Code::not_kept);
  EXPECT_TRUE(gone.error().text().contains(std::to_string(begin))) << gone.error().text();

  std::uint64_t missed = 0;
  const int left = world.run(read(100, &missed), 60s).value();
  EXPECT_EQ(missed, begin - 100);
  EXPECT_GT(left, 50);
  EXPECT_LT(left, 250);
  std::uint64_t jumped = 0;
  for (int i = 0; i < left; ++i) jumped += world.run(follower.next(), 10s).value().missed;
  EXPECT_GT(jumped, 0u);
  EXPECT_EQ(world.run(consume(static_cast<std::size_t>(left)), 60s).value(), left);

  cluster->kill_master();
  cluster->start_master();
  ASSERT_TRUE(world.run_until([this] { return cluster->whole(); }, 60s));
  EXPECT_EQ(world.run(filesystem->stat("/log"), 60s).value().begin, begin);
}

TEST_F(Retaining, RepeatOfWhatWentIsNotAppendedAgain) {
  start(3);
  AppendOptions options{.client = ClientId::random(random)};
  const Appended first = world.run(append_as(*filesystem, options), 10s).value();
  EXPECT_FALSE(first.repeat);
  ASSERT_TRUE(world.run(append(300), 120s));
  EXPECT_GT(let_go(1), first.offset);

  bus::SimBus other(network, node, "client1");
  client::Filesystem later(node, random, other, client_settings(plan));
  options.repeats_to = 1;
  options.asked_ms = 1;
  const Result<Appended> again = world.run(append_as(later, options), 60s);
  ASSERT_TRUE(again) << again.error().text();
  EXPECT_TRUE(again->repeat);
  EXPECT_TRUE(again->expired);
  EXPECT_EQ(again->offset, first.offset);
}

}  // namespace
}  // namespace gfs::sim
