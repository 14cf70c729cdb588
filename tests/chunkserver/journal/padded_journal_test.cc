// A journal with zeros ahead of its records, after power cuts and with damage.
#include "tests/chunkserver/store_fixture.h"

namespace gfs::chunkserver {
namespace {

struct PaddedJournal : StoreTest {
  static constexpr std::uint64_t kWrites = 30, kSize = 700;

  void fill(std::uint64_t seed) {
    Random random(seed);
    fresh(seed);
    content = text_of(random, kWrites * kSize);
    ASSERT_TRUE(adopt(kChunk, 1));
    for (std::uint64_t i = 0; i < kWrites; ++i)
      ASSERT_TRUE(write(i + 1, i * kSize, content.substr(i * kSize, kSize)) && sync());
  }

  std::string content;
};

TEST_F(PaddedJournal, APowerCutDuringAWriteOrACheckpointLosesNothingSynced) {
  for (std::uint64_t seed = 1; seed <= 24; ++seed) {
    fill(seed);
    TaskGroup running;
    running.spawn(store().writes().write(mutation(kChunk, 1, kWrites + 1, content.size(), std::string(5000, 'x'))),
                  [](const Result<std::uint64_t>&) {});
    if (seed % 2 == 0) running.spawn(store().close(), [](const Result<>&) {});
    world.run_for(static_cast<int>(seed) * (seed % 2 == 0 ? 300us : 30us));
    running.cancel();
    life.reset();
    platter->power_cut();
    ASSERT_NO_FATAL_FAILURE(open(seed));
    ASSERT_TRUE(read(0, content.size()) == content) << seed;
    ASSERT_FALSE(platter->read_now("journal_replaced")) << "a power cut was taken for damage: " << seed;
  }
}

TEST_F(PaddedJournal, ZerosInTheMiddleAreDamage) {
  fill(1);
  std::string bytes = platter->read_now(journals().back()).value();
  const auto contents = [&] { return read_segment("journal", 1, Bytes::of(bytes), "another boot", true); };
  EXPECT_TRUE(contents().value().only_zeros);
  bytes.replace(4096, 512, 512, '\0');
  ASSERT_FALSE(contents());
  EXPECT_EQ(contents().error().code, Code::corrupt);
}

}  // namespace
}  // namespace gfs::chunkserver
