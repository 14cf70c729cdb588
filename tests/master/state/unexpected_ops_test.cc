// All masters apply the same entries, so none may fail a check: not one that is late or repeated, nor one with wrong values.
#include <gtest/gtest.h>

#include "master/state/event_builder.h"
#include "tests/master/random_ops.h"
#include "tests/master/through_checkpoint.h"

namespace gfs::master {
namespace {

// --gtest_shuffle with --gtest_repeat draws other ops.
TEST(UnexpectedOps, NoEntryStopsTheMasters) {
  const auto first =
      static_cast<std::uint64_t>(GTEST_FLAG_GET(shuffle) ? testing::UnitTest::GetInstance()->random_seed() : 0);
  for (std::uint64_t seed = 8 * first; seed < 8 * first + 8; ++seed) {
    MasterState state;
    EventBuilder events(state);
    state.apply({{}, SetLevelOp{kLevel}});
    RandomOps ops(seed, 4);
    ops.with_mounts();
    Random random(seed);
    std::vector<Op> earlier;
    for (int i = 0; i < 2000; ++i) {
      earlier.push_back(ops.next(state));
      Op op = random.chance(0.7) ? earlier.back()
                                 : earlier[earlier.size() - 1 - random.below(std::min(earlier.size(), 50UZ))];
      op.header.request = {};
      std::string text = encode_op(op);
      // These bytes are small numbers, such as inodes, handles and indexes.
      for (std::size_t at = text.size() - body_bytes(Bytes::of(text)).size(); at < text.size(); ++at) {
        if (static_cast<unsigned char>(text[at]) < ' ' && random.chance(0.1))
          text[at] = static_cast<char>(random.below(random.chance(0.5) ? 3 : 128));
      }
      if (const Result<Op> changed = decode_op(Bytes::of(text))) state.apply(*changed);
      (void)events.take();
    }
    const Result<MasterState> loaded = through_checkpoint(state);
    ASSERT_TRUE(loaded) << seed << ": " << loaded.error().text();
    ASSERT_TRUE(loaded->dump() == state.dump()) << seed;
  }
}

}  // namespace
}  // namespace gfs::master
