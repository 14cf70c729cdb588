// The keys of the cluster as part of the master's state.
#include "master/state/keys/key_table.h"

#include <gtest/gtest.h>

#include "master/state/state.h"

namespace gfs::master {
namespace {

bus::KeyInfo key(std::uint8_t number, bus::Roles role, std::int64_t until = 0) {
  bus::KeyInfo one;
  one.key.bytes[0] = number;
  one.name = "k" + std::to_string(number);
  one.role = role;
  one.until_ms = until;
  return one;
}

TEST(KeyTableTest, ChangesOnlyWhatItsWriterHadSeen) {
  KeyTable table;
  ASSERT_TRUE(table.change({0, {key(1, bus::kAdmin), key(2, bus::kClient)}, {}}, 5));
  EXPECT_EQ(table.revision(), 5u);
  EXPECT_EQ(table.change({0, {key(3, bus::kClient)}, {}}, 6).error().code, Code::conflict);
  ASSERT_TRUE(table.change({5, {key(3, bus::kClient)}, {key(2, 0).key}}, 7));
  EXPECT_EQ(table.all().size(), 2u);
  EXPECT_EQ(table.find(key(2, 0).key, 0), nullptr);
}

TEST(KeyTableTest, AKeyEndsWithItsTime) {
  KeyTable table;
  ASSERT_TRUE(table.change({0, {key(1, bus::kClient, 1000)}, {}}, 1));
  EXPECT_NE(table.find(key(1, 0).key, 999), nullptr);
  EXPECT_EQ(table.find(key(1, 0).key, 1000), nullptr);
}

TEST(KeyTableTest, RefusesWhatMakesNoSense) {
  const auto refused = [](bus::KeyInfo one) { return !KeyTable::check({0, {std::move(one)}, {}}); };
  EXPECT_FALSE(refused(key(1, bus::kClient)));
  EXPECT_TRUE(refused(key(0, bus::kClient)));
  EXPECT_TRUE(refused(key(1, 0)));
  EXPECT_TRUE(refused(key(1, bus::kClient | bus::kAdmin)));
  EXPECT_TRUE(refused(key(1, bus::kGuest))) << "it is invited to nothing";
  bus::KeyInfo named = key(1, bus::kClient);
  for (const char* name : {"", "a b", "a/b", "\n"}) {
    named.name = name;
    EXPECT_TRUE(refused(named)) << name;
  }
  named.name = std::string(65, 'a');
  EXPECT_TRUE(refused(named));
}

TEST(KeyTableTest, IsBounded) {
  KeyTable table;
  ChangeKeysOp op;
  for (std::size_t i = 0; i <= KeyTable::kMost; ++i) {
    op.set.push_back(key(1, bus::kClient));
    op.set.back().key.bytes[1] = static_cast<std::uint8_t>(i);
    op.set.back().key.bytes[2] = static_cast<std::uint8_t>(i >> 8);
  }
  EXPECT_EQ(table.change(op, 1).error().code, Code::too_large);
  op.set.pop_back();
  EXPECT_TRUE(table.change(op, 1));
}

TEST(KeyTableTest, ComesBackFromACheckpoint) {
  KeyTable table;
  bus::KeyInfo server = key(2, bus::kChunkserver);
  server.node = "some server";
  server.addresses = {"tcp://pi:7510"};
  ASSERT_TRUE(table.change({0, {key(1, bus::kAdmin), server}, {}}, 9));
  KeyTable loaded;
  ASSERT_TRUE(loaded.load(table.freeze()));
  EXPECT_EQ(loaded.all(), table.all());
  EXPECT_EQ(loaded.revision(), 9u);
  EXPECT_EQ(loaded.dump(), table.dump());
  const std::string piece = table.freeze();
  for (std::size_t size = 0; size < piece.size(); ++size) {
    KeyTable part;
    const Result<> taken = part.load(std::string_view(piece).substr(0, size));
    EXPECT_TRUE(!taken || part.all().size() < 2) << size;
  }
  EXPECT_TRUE(KeyTable().freeze().empty()) << "a cluster without keys keeps the checkpoints of older programs";
}

}  // namespace
}  // namespace gfs::master
