// What a mount and an object show of a log whose start retention has deleted.
#include "client_cli/client/objects/objects.h"
#include "client_cli/s3/protocol/conditions.h"
#include "client_cli/s3/protocol/description.h"
#include "client_cli/s3/protocol/text.h"
#include "tests/sim_checkers/mount_fixture.h"

namespace gfs::sim::mounts {
namespace {

struct ExpiredStart : MountFixture {
  static constexpr std::uint64_t kChunk = 256 << 10;

  static Plan with_small_chunks() {
    Plan plan = site_plan();
    plan.chunk_size = kChunk;
    return plan;
  }
  ExpiredStart() : MountFixture(with_small_chunks()) {}

  Task<> write_and_expire() {
    const auto log = co_await scene.client().open_appender(in_cluster("log"));
    for (char letter = 'a'; letter <= 'z'; ++letter) {
      const std::string line(50'001, letter);
      (void)co_await log->append(Bytes::of(line));
      content += line;
    }
    co_await log->close();
    const bus::SetRetention rule{.path = in_cluster("log"), .bytes = kChunk};
    (void)co_await scene.client().set_retention(rule);
    co_await world.sleep(30s);
    begin = (co_await scene.client().stat(in_cluster("log"))).begin;
  }
  void SetUp() override {
    MountFixture::SetUp();
    ASSERT_TRUE(world.run(write_and_expire(), 120s));
    ASSERT_GT(begin, 0u);
  }

  std::string content;
  std::uint64_t begin = 0;
};

TEST_F(ExpiredStart, AMountFailsReadsBeforeTheBeginAndKeepsTheOffsets) {
  file = world.run(calls().open("log", Access::read), 60s).value();
  EXPECT_EQ(world.run(file->status(), 60s).value().size, content.size());
  EXPECT_EQ(world.run(file->status(), 60s).value().stored, content.size()) << "tar would search for a hole";
  EXPECT_EQ(world.run(file->read(0, 10), 60s).error().code, Code::not_kept);
  EXPECT_EQ(world.run(file->seek(0, false), 60s).value(), 0u) << "cp would write zeros for a hole";
  EXPECT_EQ(world.run(file->read(content.size() - 3, 10), 60s).value(), "zzz");
}

TEST_F(ExpiredStart, AnObjectIsTheRetainedPart) {
  client::Objects objects(scene.client());
  const client::Object object = world.run(objects.look(in_cluster("log")), 60s).value();
  EXPECT_EQ(std::pair(object.begin, object.size), std::pair(begin, content.size() - begin));
  const bus::ListObjects::Entry listed = world.run(objects.list({.top = kTop}), 60s).value().entries.at(0);
  EXPECT_EQ(listed.size, object.size);
  EXPECT_EQ(s3::etag_of(listed), s3::etag_of(object));
  const s3::Fields resumed{{"if-unmodified-since", s3::http_date(listed.mtime_ms)}};
  EXPECT_EQ(s3::evaluate(resumed, s3::etag_of(listed), s3::last_change_of(listed)), s3::Precondition::failed);
  bus::ListObjects::Entry later = listed;
  ++later.begin;
  EXPECT_NE(s3::etag_of(later), s3::etag_of(listed));
}

}  // namespace
}  // namespace gfs::sim::mounts
