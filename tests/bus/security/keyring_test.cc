// Which keys a process accepts, and which key it expects at an address.
#include "bus/security/keyring.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gfs::bus {
namespace {

using testing::ElementsAre;
using testing::UnorderedElementsAre;

KeyPair pair(std::uint8_t number) {
  Secret seed;
  seed.bytes[0] = number;
  return KeyPair::from(seed);
}

class KeyringTest : public testing::Test {
 protected:
  KeyringTest() {
    ring.on_change([this](bool gone) { (gone ? revoked : changed) += 1; });
    ring.set({master, server, guest});
  }
  const Keyring::Known master{{pair(1).key, "m", kMaster, "1"}, {"tcp://m:7500"}};
  const Keyring::Known server{{pair(2).key, "s", kChunkserver, "2"}, {"tcp://s:7510"}};
  const Keyring::Known guest{{pair(3).key, "g", kGuest, ""}, {}};
  Keyring ring{pair(9), {{"tcp://m:7500", pair(1).key}}};
  int changed = 0, revoked = 0;
};

TEST_F(KeyringTest, TheKeyOfAnAddressIsThatOfItsNode) {
  for (const char* address : {"tcp://s:7510", "tcp://s:7511", "tcp://s:7512", "tcp://s:7513"})
    EXPECT_THAT(ring.keys_at(address), ElementsAre(pair(2).key)) << address;
  EXPECT_TRUE(ring.knows("tcp://s:7511"));
  EXPECT_FALSE(ring.knows("tcp://s:7514"));
  EXPECT_THAT(ring.keys_at("tcp://other:7500"), ElementsAre(pair(1).key)) << "it may be another name of a master";
  ring.learn("tcp://other:7500", pair(1).key);
  ring.learn("tcp://other:7503", pair(1).key);  // the gossip port, which is not a master's address
  EXPECT_TRUE(ring.knows("tcp://other:7502"));
  EXPECT_THAT(ring.masters(), ElementsAre("tcp://m:7500", "tcp://other:7500")) << "one that was restored there";
}

// A standby shares its master's key, and gets only the new address when the master moves.
TEST_F(KeyringTest, AMasterMayHaveTheOwnKey) {
  const Keyring shadow{pair(1), {{"tcp://m:7500", pair(1).key}}};
  EXPECT_THAT(shadow.keys_at("tcp://moved:7500"), ElementsAre(pair(1).key));
  Keyring other{pair(1)};
  other.set({{{pair(1).key, "m", kMaster, "1"}, {"tcp://m:7500"}}, {{pair(5).key, "n", kMaster, "2"}, {}}});
  EXPECT_THAT(other.keys_at("tcp://moved:7500"), ElementsAre(pair(1).key, pair(5).key)) << "its own comes last";
}

// A machine has taken over the address of another machine, whose key is still listed.
TEST_F(KeyringTest, TheKeyThatAnsweredLastComesLast) {
  ring.set({master, server, {{pair(4).key, "next", kChunkserver, "4"}, {"tcp://s:7510"}}});
  for (std::uint8_t number : {4, 2}) {
    ring.learn("tcp://s:7510", pair(number).key);
    EXPECT_EQ(ring.keys_at("tcp://s:7511").size(), 2u);
    EXPECT_EQ(ring.keys_at("tcp://s:7511").back(), pair(number).key);
  }
}

TEST_F(KeyringTest, SocketsOfOneMachineAreNamedByTheirFiles) {
  ring.set({{{pair(2).key, "s", kChunkserver, "2"}, {"ipc:///run/cs"}}});
  EXPECT_TRUE(ring.knows("ipc:///run/cs.data"));
  EXPECT_FALSE(ring.knows("ipc:///run/cs2"));
}

TEST_F(KeyringTest, AKeyThatIsGoneIsNotLetIn) {
  EXPECT_TRUE(ring.lets_in(pair(2).key, true));
  EXPECT_TRUE(ring.lets_in(pair(3).key, false));
  EXPECT_FALSE(ring.lets_in(pair(3).key, true)) << "a guest hears no events";
  EXPECT_FALSE(ring.lets_in(pair(4).key, false));
  EXPECT_EQ(changed, 1);
  EXPECT_EQ(revoked, 0);
  ring.set({master, guest});
  EXPECT_EQ(revoked, 1);
  EXPECT_FALSE(ring.lets_in(pair(2).key, false));
  EXPECT_EQ(ring.find(pair(2).key), nullptr);
  EXPECT_EQ(ring.find(pair(1).key)->name, "m");
}

}  // namespace
}  // namespace gfs::bus
