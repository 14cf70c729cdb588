// Each record of a file is given to one consumer, and again if that one does not finish in time.
#include "master/state/queues/consumer_groups.h"

#include <gtest/gtest.h>

#include "base/random.h"
#include "tests/sanitized.h"

namespace gfs::master {
namespace {

const InodeId kFile{7};
const ClientId kAnn{.bytes = {1}}, kBob{.bytes = {2}};

class ConsumerGroupsTest : public testing::Test {
 protected:
  ConsumerGroupsTest() { make(1); }
  void make(std::uint64_t generation) {
    EXPECT_TRUE(groups.make(kFile, "g", generation, [](InodeId) { return true; }));
  }
  Code take(ClientId member, std::uint64_t from, std::uint64_t to, WallMs now, WallMs until, std::uint64_t known = 1) {
    Result<> taken = groups.take(kFile, "g", {{from, to}, member, until}, known, now);
    return taken ? Code::ok : taken.error().code;
  }
  void settle(ClientId member, const std::vector<bus::SettledRecords>& parts, WallMs now, WallMs until) {
    groups.settle(kFile, "g", {parts, member, until}, now);
  }
  std::string ranges() const {
    std::string text;
    for (const TakenRange& one : groups.find(kFile, "g")->taken) {
      text += fmt::format("{}{}-{} {} {} x{}", text.empty() ? "" : ", ", one.range.from, one.range.to,
                          one.member.nil() ? "free" : "held", one.until, one.tries);
    }
    return text;
  }
  ConsumerGroups groups;
};

TEST_F(ConsumerGroupsTest, TheFirstConsumerGetsTheRecords) {
  EXPECT_EQ(take(kAnn, 0, 100, 0, 10), Code::ok);
  EXPECT_EQ(take(kBob, 0, 100, 5, 15), Code::conflict);
  EXPECT_EQ(take(kBob, 0, 50, 5, 15), Code::conflict);
  EXPECT_EQ(take(kBob, 100, 200, 5, 15), Code::ok);
  EXPECT_EQ(groups.find(kFile, "g")->frontier, 200u);
  EXPECT_EQ(take(kAnn, 0, 100, 6, 30), Code::ok) << "renewed";
  EXPECT_EQ(take(kBob, 0, 100, 12, 30), Code::conflict);
  EXPECT_EQ(take(kBob, 0, 100, 30, 40), Code::ok) << "its lease is over";
  groups.settle(kFile, "g", kAnn, {0});
  EXPECT_EQ(groups.find(kFile, "g")->taken.size(), 2u) << "Ann no longer has it";
  groups.settle(kFile, "g", kBob, {0, 100});
  EXPECT_TRUE(groups.find(kFile, "g")->taken.empty());
  EXPECT_EQ(take(kAnn, 0, 100, 50, 60), Code::conflict) << "these records are finished";
}

TEST_F(ConsumerGroupsTest, RecordsAfterACutAreNew) {
  take(kAnn, 0, 100, 0, 10);
  take(kBob, 100, 200, 0, 10);
  groups.settle(kFile, "g", kAnn, {0});
  groups.cut(kFile, 150, 2);
  EXPECT_EQ(groups.find(kFile, "g")->frontier, 100u) << "the rest of Bob's records is given out again";
  EXPECT_TRUE(groups.find(kFile, "g")->taken.empty());
  groups.cut(kFile, 0, 3);
  EXPECT_EQ(groups.find(kFile, "g")->frontier, 0u);
  groups.cut({8}, 0, 4);
}

// Neither a renewed lease nor records that were read before a cut may skip the records that come there later.
TEST_F(ConsumerGroupsTest, RecordsReadBeforeACutCannotBeTakenAfterIt) {
  take(kAnn, 0, 100, 0, 10);
  groups.cut(kFile, 0, 2);
  EXPECT_EQ(take(kAnn, 0, 100, 5, 15), Code::conflict) << "she cannot renew: the range is no longer hers";
  EXPECT_EQ(take(kBob, 0, 100, 5, 15), Code::conflict) << "read before the cut";
  EXPECT_EQ(groups.find(kFile, "g")->frontier, 0u);
  EXPECT_EQ(take(kBob, 0, 50, 5, 15, 2), Code::ok);
  EXPECT_EQ(take(kBob, 0, 50, 6, 16), Code::ok) << "renewing needs no generation";
  EXPECT_EQ(take(kAnn, 0, 50, 20, 30), Code::conflict)
      << "his lease is over, but she has the bytes from before the cut";
  EXPECT_EQ(take(kAnn, 0, 50, 20, 30, 2), Code::ok);
  groups.cut(kFile, 1000, 3);
  EXPECT_EQ(take(kBob, 50, 1500, 20, 30, 2), Code::conflict) << "read ahead before the cut, though after the frontier";
  groups.remove(kFile, "g");
  EXPECT_EQ(take(kAnn, 0, 50, 21, 31, 3), Code::conflict) << "the group was removed";
  make(4);
  EXPECT_EQ(take(kAnn, 0, 50, 21, 31, 3), Code::conflict) << "the new group begins with the first record";
}

// One record of a range failed: it comes again after its pause, with its number of tries, and none of the others does.
TEST_F(ConsumerGroupsTest, OneRecordOfARangeComesAgain) {
  using bus::Fate;
  take(kAnn, 0, 100, 0, 10);
  settle(kAnn, {{{0, 30}}, {{30, 40}, Fate::again, 1, 5}}, 2, 10);
  EXPECT_EQ(ranges(), "30-40 free 7 x1, 40-100 held 10 x1");
  settle(kBob, {{{40, 100}}}, 3, 10);
  EXPECT_EQ(ranges(), "30-40 free 7 x1, 40-100 held 10 x1") << "Bob has no part of it";
  EXPECT_EQ(take(kBob, 30, 40, 6, 16), Code::conflict) << "it pauses";
  EXPECT_EQ(take(kBob, 30, 40, 7, 17), Code::ok);
  EXPECT_EQ(ranges(), "30-40 held 17 x1, 40-100 held 10 x1");
  ASSERT_TRUE(groups.take(kFile, "g", {{30, 40}, kBob, 18, 2}, 1, 8)) << "he begins";
  settle(kAnn, {{{50, 60}, Fate::keep}, {{90, 100}}}, 9, 30);
  EXPECT_EQ(ranges(), "30-40 held 18 x2, 40-50 held 10 x1, 50-60 held 30 x1, 60-90 held 10 x1");
  settle(kAnn, {{{0, 200}}}, 9, 30);
  EXPECT_EQ(ranges(), "30-40 held 18 x2") << "all that is Ann's is done, and nothing else";
  EXPECT_EQ(take(kAnn, 30, 40, 18, 28), Code::ok) << "Bob died";
  EXPECT_EQ(ranges(), "30-40 held 28 x2") << "and his tries are known";
}

TEST_F(ConsumerGroupsTest, ARangeIsNotSplitWithoutRoomForItsPieces) {
  for (std::uint64_t i = 0; i < 2; ++i) take(kAnn, i * 10'000, (i + 1) * 10'000, 0, 10);
  std::vector<bus::SettledRecords> every_second;
  for (std::uint64_t i = 0; i < 2 * ConsumerGroups::kTakenMax; i += 2) every_second.push_back({{i, i + 1}, {}, 0, 0});
  settle(kAnn, every_second, 1, 10);
  const std::size_t pieces = groups.find(kFile, "g")->taken.size();
  EXPECT_EQ(pieces, ConsumerGroups::kTakenMax + 1);
  EXPECT_EQ(take(kBob, 20'000, 20'001, 1, 10), Code::too_large);
  for (bus::SettledRecords& one : every_second) one.range = {one.range.from + 10'001, one.range.to + 10'001};
  settle(kAnn, every_second, 1, 10);
  EXPECT_EQ(groups.find(kFile, "g")->taken.size(), pieces) << "the second range stays whole, and comes again";
  ConsumerGroups loaded;
  for (const std::string& piece : groups.freeze()) ASSERT_TRUE(loaded.load(piece));
  EXPECT_EQ(loaded.dump(), groups.dump());
}

TEST_F(ConsumerGroupsTest, EveryRecordIsProcessedWhicheverConsumerDies) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    Random random(seed);
    groups = {};
    make(1);
    std::vector<int> done(1000);
    struct Held {
      bus::RecordRange range;
      WallMs until;
    };
    std::map<int, std::vector<Held>> held;
    for (WallMs now = 0; now < 100'000; ++now) {
      const int who = static_cast<int>(random.below(4));
      const ClientId member{.bytes = {static_cast<std::uint8_t>(who + 1)}};
      std::vector<Held>& mine = held[who];
      if (random.chance(0.02)) mine.clear();  // the consumer died and restarted under the same name
      if (!mine.empty()) {
        for (const Held& one : mine) {
          // A consumer whose lease is over may process records that another one processes, too.
          for (std::uint64_t i = one.range.from; i < one.range.to; ++i) ++done[i];
          groups.settle(kFile, "g", member, {one.range.from});
        }
        mine.clear();
        continue;
      }
      const ConsumerGroup* group = groups.find(kFile, "g");
      bus::RecordRange wanted{group == nullptr ? 0 : group->frontier, 0};
      wanted.to = std::min<std::uint64_t>(wanted.from + random.between(1, 20), done.size());
      for (const TakenRange& one : group == nullptr ? std::vector<TakenRange>() : group->taken)
        if (one.until <= now) wanted = one.range;
      if (wanted.from == wanted.to) {
        if (group->taken.empty()) break;
        continue;
      }
      if (take(member, wanted.from, wanted.to, now, now + 50) == Code::ok) mine.push_back({wanted, now + 50});
    }
    for (std::size_t i = 0; i < done.size(); ++i) ASSERT_GE(done[i], 1) << "seed " << seed << " record " << i;
  }
}

TEST_F(ConsumerGroupsTest, IsLoadedFromItsPieceAndIsBounded) {
  take(kAnn, 0, 100, 0, 10);
  take(kBob, 100, 200, 0, 10);
  const std::size_t plain = groups.freeze().front().size();
  settle(kBob, {{{120, 130}, bus::Fate::again, 3, 0}}, 1, 10);
  ASSERT_EQ(groups.freeze().size(), 1u);
  const std::string piece = groups.freeze().front();
  EXPECT_EQ(piece.size(), plain + 2 * 48 + 4 * 4) << "the numbers of tries stand there only if they are needed";
  ConsumerGroups loaded;
  ASSERT_TRUE(loaded.load(piece));
  EXPECT_EQ(loaded.dump(), groups.dump());
  EXPECT_EQ(loaded.load(piece).error().code, Code::malformed) << "twice";
  for (std::size_t cut = 1; cut < piece.size(); ++cut) {
    ConsumerGroups torn;
    EXPECT_FALSE(torn.load(piece.substr(0, cut))) << cut;
  }
  for (std::uint64_t i = 0; i < ConsumerGroups::kMost; ++i)
    (void)groups.make({100 + i}, "g", 1, [](InodeId) { return true; });
  Result<> more = groups.make({5}, "g", 1, [](InodeId) { return true; });
  EXPECT_EQ(more.error().code, Code::too_large);
  more = groups.make({5}, "g", 1, [](InodeId inode) { return inode == kFile; });
  EXPECT_TRUE(more) << "groups of deleted files are dropped first";
  EXPECT_FALSE(ConsumerGroups::check("", {}));
  EXPECT_FALSE(ConsumerGroups::check("a\n", {}));
}

TEST_F(ConsumerGroupsTest, TheMostGroupsFitIntoPiecesOfACheckpoint) {
  groups = {};
  for (std::uint64_t file = 0; file < ConsumerGroups::kMost / (kSanitized ? 10 : 1); ++file) {
    ASSERT_TRUE(groups.make({file + 1}, "g", 1, [](InodeId) { return true; }));
    for (std::uint64_t i = 0; i < ConsumerGroups::kTakenMax; ++i)
      ASSERT_TRUE(groups.take({file + 1}, "g", {{i, i + 1}, kAnn, 10}, 1, 0));
  }
  ConsumerGroups loaded;
  for (const std::string& piece : groups.freeze()) {
    EXPECT_LT(piece.size(), 1u << 20);
    ASSERT_TRUE(loaded.load(piece));
  }
  EXPECT_EQ(loaded.dump(), groups.dump());
}

}  // namespace
}  // namespace gfs::master
