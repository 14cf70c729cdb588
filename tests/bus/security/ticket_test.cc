// A ticket is valid only for one key, one range of one chunk, one minute, and that chunk's servers.
#include "bus/security/ticket.h"

#include <gtest/gtest.h>

namespace gfs::bus {
namespace {

KeyPair pair(std::uint8_t number) {
  Secret seed;
  seed.bytes[0] = number;
  return KeyPair::from(seed);
}

class TicketTest : public ::testing::Test {
 protected:
  TicketTest() {
    std::vector<Keyring::Known> known{{{pair(1).key, "master", kMaster, "m"}, {}},
                                      {{pair(5).key, "anna", kClient, {}, "/a"}, {}}};
    for (std::uint8_t server : {2, 3, 4}) {
      id(server).bytes[0] = server;
      known.push_back({{pair(server).key, "server", kChunkserver, id(server).text()}, {}});
    }
    for (Keyring* ring : {&master, &second, &third, &fourth, &client}) ring->set(known);
  }
  ServerId& id(std::uint8_t server) { return ids[server]; }
  std::string give(Ticket ticket) { return give_ticket(master, pair(5).key, ticket, {{id(2)}, {id(3)}}); }
  static Code check(Keyring& ring, const std::string& text, Places::Part part, std::int64_t now = 1000,
                    std::uint8_t holder = 5) {
    const Result<> checked = check_ticket(ring, pair(holder).key, text, part, now);
    return checked ? Code::ok : checked.error().code;
  }

  std::map<std::uint8_t, ServerId> ids;
  Keyring master{pair(1)}, second{pair(2)}, third{pair(3)}, fourth{pair(4)}, client{pair(5)};
  const ChunkHandle chunk{77};
};

TEST_F(TicketTest, IsGoodAtEachMemberOfTheChunkForItsHolderAlone) {
  const std::string text = give({.handle = chunk, .until_ms = 2000});
  EXPECT_EQ(check(second, text, {chunk, 0, 5}), Code::ok);
  EXPECT_EQ(check(third, text, {chunk, 0, 5}), Code::ok);
  EXPECT_EQ(check(fourth, text, {chunk, 0, 5}), Code::not_allowed) << "it is no member";
  EXPECT_EQ(check(second, text, {chunk, 0, 5}, 1000, 6), Code::not_allowed) << "another key";
  EXPECT_EQ(check(second, text, {ChunkHandle{78}, 0, 5}), Code::not_allowed) << "another chunk";
  EXPECT_EQ(check(second, text, {chunk, 0, 5}, 2000), Code::stale_version) << "its time is over";
  EXPECT_EQ(check(second, "", {chunk, 0, 5}), Code::not_allowed);
}

TEST_F(TicketTest, SaysWhichBytesAndWhetherTheyMayChange) {
  const std::string reading = give({.handle = chunk, .begin = 100, .end = 200, .until_ms = 2000});
  EXPECT_EQ(check(second, reading, {chunk, 100, 200}), Code::ok);
  EXPECT_EQ(check(second, reading, {chunk, 99, 200}), Code::not_allowed);
  EXPECT_EQ(check(second, reading, {chunk, 100, 201}), Code::not_allowed);
  EXPECT_EQ(check(second, reading, {chunk, ~std::uint64_t{0}, 150}), Code::not_allowed) << "the end of a wrapped range";
  EXPECT_EQ(check(second, reading, {chunk, 100, 200, true}), Code::not_allowed);
  EXPECT_EQ(check(second, give({.handle = chunk, .changes = true, .until_ms = 2000}), {chunk, 0, 9, true}), Code::ok);
}

TEST_F(TicketTest, TheTicketOfARemovedMasterIsOutdated) {
  const std::string text = give({.handle = chunk, .until_ms = 2000});
  second.set({{{pair(7).key, "next", kMaster, "n"}, {}}});
  EXPECT_EQ(check(second, text, {chunk, 0, 5}), Code::stale_version) << "so that the client asks for another";
}

// The holder knows every byte of the ticket, and the public key of each server.
TEST_F(TicketTest, NobodyElseCanMakeOrChangeOne) {
  const Ticket all{.handle = chunk, .changes = true, .until_ms = 2000};
  const std::string own = give_ticket(client, pair(5).key, all, {{id(2)}});
  EXPECT_EQ(check(second, own, {chunk, 0, 5}), Code::not_allowed) << "a client gives no tickets";
  const std::string good = give({.handle = chunk, .until_ms = 2000});
  for (std::size_t at = 0; at < good.size(); ++at) {
    std::string changed = good;
    changed[at] = changed[at] == 'A' ? 'B' : 'A';
    EXPECT_NE(check(second, changed, {chunk, 0, 5, true}), Code::ok) << at;
    changed.resize(at);
    EXPECT_NE(check(third, changed, {chunk, 0, 5}), Code::ok) << at << ": its seal is the last one";
  }
  EXPECT_NE(check(second, std::string(100'000, 'A'), {chunk, 0, 5}), Code::ok);
}

}  // namespace
}  // namespace gfs::bus
