// Which masters a process comes to trust from endorsements, and what it remembers of them.
#include "bus/security/endorsement.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>

#include "bus/security/known_masters.h"

namespace gfs::bus {
namespace {

class EndorsementTest : public testing::Test {
 protected:
  static KeyPair master(std::uint8_t number) {
    Secret seed;
    seed.bytes[0] = number;
    return KeyPair::from(seed);
  }
  static std::vector<PublicKey> keys_of(std::initializer_list<std::uint8_t> numbers) {
    std::vector<PublicKey> keys;
    for (const std::uint8_t number : numbers) keys.push_back(master(number).key);
    std::ranges::sort(keys);
    return keys;
  }
  static Keyring::Known listed(std::uint8_t number) {
    return {{master(number).key, "m", kMaster, {}}, {fmt::format("tcp://m{}:7500", number)}};
  }
  Endorsement by(std::uint8_t signer, std::uint64_t version, std::initializer_list<std::uint8_t> masters) const {
    return Endorsement::sign(cluster, master(signer), version, keys_of(masters));
  }
  KeyFile file_with_master_1(std::uint64_t version) const {
    KeyFile file{cluster, "user", "client", master(99), {{"tcp://m1:7500", master(1).key}}};
    file.version = version;
    return file;
  }

  Random random{5};
  ClusterId cluster = ClusterId::random(random);
  Endorsements held;
};

TEST_F(EndorsementTest, TheTextProvesItsSigner) {
  for (std::uint8_t signer = 1; signer < 40; ++signer) {
    const Result<Endorsement> parsed = Endorsement::parse(cluster, by(signer, 7, {1, 2}).text);
    ASSERT_TRUE(parsed);
    EXPECT_EQ(parsed->signer, master(signer).key);
    EXPECT_EQ(parsed->version, 7U);
    EXPECT_EQ(parsed->masters, keys_of({1, 2}));
  }
}

TEST_F(EndorsementTest, AChangedOrForeignTextIsRejected) {
  const std::string text = by(1, 7, {1, 2}).text;
  EXPECT_FALSE(Endorsement::parse(ClusterId::random(random), text));
  for (std::size_t at = 0; at < text.size(); ++at) {
    std::string changed = text;
    changed[at] = changed[at] == 'A' ? 'Q' : 'A';
    EXPECT_FALSE(Endorsement::parse(cluster, changed)) << at;
    EXPECT_FALSE(Endorsement::parse(cluster, text.substr(0, at))) << at;
  }
}

TEST_F(EndorsementTest, AChainLeadsFromAMasterThatIsLongGoneToThePresentOnes) {
  held.add(by(1, 10, {1, 2}));
  held.add(by(2, 20, {2, 3}));
  held.add(by(3, 30, {3, 4}));
  held.add(by(9, 40, {9}));  // nobody has endorsed its signer
  EXPECT_EQ(held.newest(keys_of({1}), 0).value_or(Endorsement{}).masters, keys_of({3, 4}));
}

TEST_F(EndorsementTest, AMasterWhoseRemovalWasSeenCannotComeBack) {
  held.add(by(2, 10, {1, 2}));
  held.add(by(1, 99, {1}));
  EXPECT_TRUE(held.newest(keys_of({2}), 5));
  EXPECT_FALSE(held.newest(keys_of({2}), 20));
}

TEST_F(EndorsementTest, TheOldestOnesAreDroppedBeyondTheLimit) {
  for (std::uint8_t signer = 1; signer <= Endorsements::kMost + 1; ++signer) held.add(by(signer, signer, {signer}));
  EXPECT_EQ(held.texts().size(), Endorsements::kMost);
  EXPECT_EQ(held.of(master(1).key), nullptr);
  EXPECT_FALSE(held.add(by(50, 49, {1})));
}

TEST_F(EndorsementTest, AnOutdatedListChangesNoTrust) {
  Keyring keys(file_with_master_1(20));
  EXPECT_TRUE(keys.update({listed(2)}, false, 10));
  EXPECT_EQ(keys.master_keys(), keys_of({1})) << "the key file is newer";
  keys.trust(by(1, 30, {1, 3}));
  EXPECT_EQ(keys.master_keys(), keys_of({1, 3}));
  EXPECT_TRUE(keys.update({listed(4)}, false, 40));
  EXPECT_FALSE(keys.update({listed(1)}, false, 30));
  EXPECT_EQ(keys.master_keys(), keys_of({4}));
}

TEST_F(EndorsementTest, AKeyFileKeepsItsVersionInAComment) {
  const std::string text = file_with_master_1(key_version(2, 905)).text();
  EXPECT_THAT(text, testing::HasSubstr("\n# masters_version = "));
  EXPECT_EQ(KeyFile::parse(text, "key").value().version, key_version(2, 905));
}

TEST_F(EndorsementTest, AClientRemembersTheNewestMasters) {
  const std::filesystem::path state = fmt::format("{}gfs-state-{}", testing::TempDir(), ::getpid());
  ::setenv("XDG_STATE_HOME", state.c_str(), 1);
  (void)remembering_keyring(file_with_master_1(10))->update({listed(2)}, false, 20);
  EXPECT_EQ(remembering_keyring(file_with_master_1(10))->master_keys(), keys_of({2}));
  EXPECT_EQ(remembering_keyring(file_with_master_1(30))->master_keys(), keys_of({1}));
  forget_newer_masters(file_with_master_1(15));
  EXPECT_EQ(remembering_keyring(file_with_master_1(10))->master_keys(), keys_of({1})) << "a new key was issued";
  (void)remembering_keyring(file_with_master_1(10))->update({listed(2)}, false, 20);
  const KnownMaster server{"tcp://pi3:7510", listed(3).identity.key};
  (void)remembering_keyring(file_with_master_1(10))
      ->update({listed(2), {{server.key, "pi3", kChunkserver, ""}, {server.address}}}, false, 20);
  EXPECT_EQ(remembering_keyring(file_with_master_1(10))->recalled_servers(), std::vector{server});
  EXPECT_FALSE(remembering_keyring(file_with_master_1(10))->knows(server.address));
  std::filesystem::permissions(state / "gfs" / (cluster.text() + ".masters"), std::filesystem::perms::all);
  EXPECT_EQ(remembering_keyring(file_with_master_1(10))->master_keys(), keys_of({1})) << "others could have written it";
  ::unsetenv("XDG_STATE_HOME");
  std::filesystem::remove_all(state);
}

}  // namespace
}  // namespace gfs::bus
