// How masters and chunkservers are grouped into machines, and the token of a machine.
#include "bus/machines.h"

#include <gtest/gtest.h>

#include "bus/security/machine_token.h"

namespace gfs::bus {
namespace {

ListMasters::Master master_on(std::uint64_t id, std::string machine) {
  return {.id = MasterId{id}, .address = "tcp://10.0.0.9:7500", .machine = std::move(machine)};
}

TEST(Machines, DaemonsOfOneNameShareAMachine) {
  const std::vector<Machine> all =
      machines_of({master_on(1, "pi2"), master_on(2, "pi3")}, {{.name = "pi2"}, {.name = "pi1"}});
  ASSERT_EQ(all.size(), 3);
  EXPECT_TRUE(all[0].name == "pi1" && all[0].server && !all[0].master);
  EXPECT_TRUE(all[1].name == "pi2" && all[1].server && all[1].master);
  EXPECT_TRUE(all[2].name == "pi3" && !all[2].server && all[2].master);
}

TEST(Machines, NumbersInNamesSortByValue) {
  EXPECT_EQ(machines_of({}, {{.name = "pi10"}, {.name = "pi2"}}).front().name, "pi2");
}

TEST(Machines, NoDaemonIsDroppedForItsName) {
  const std::vector<Machine> all = machines_of({master_on(1, "pi"), master_on(2, "pi"), master_on(3, "")}, {{}});
  ASSERT_EQ(all.size(), 4);
  EXPECT_EQ(all.back().name, "tcp://10.0.0.9:7500");
}

MachineToken token_of_pi2(bool master) {
  Token server{Secret::random(), {}, {{"tcp://10.0.0.1:7500", KeyPair::random().key}}};
  server.cluster.bytes[0] = 1;
  MachineToken token{"pi2", server, {}};
  server.secret = Secret::random();
  if (master) token.master = server;
  return token;
}

TEST(MachineToken, EachDaemonFindsItsOwnToken) {
  const MachineToken token = token_of_pi2(true);
  EXPECT_TRUE(Token::looks_like_one(token.text()));
  EXPECT_EQ(MachineToken::parse(" '" + token.text().insert(20, "\r\n") + "'.")->name, "pi2");
  EXPECT_EQ(token_for(kChunkserver, token.text())->text(), token.chunkserver.text());
  EXPECT_EQ(token_for(kMaster, token.text())->text(), token.master.value_or(Token()).text());
  EXPECT_EQ(token_for(kClient, token.text()).error().code, Code::refused);
  EXPECT_EQ(token_for(kMaster, token_of_pi2(false).text()).error().code, Code::refused);
  EXPECT_TRUE(token_for(kMaster, token.chunkserver.text())) << "a plain token is for the master to judge";
  EXPECT_FALSE(MachineToken::parse(token.chunkserver.text()));
}

TEST(MachineToken, ACutOrChangedTokenIsRefused) {
  const std::string whole = token_of_pi2(true).text();
  for (std::size_t at = 0; at < whole.size(); ++at) {
    EXPECT_FALSE(token_for(kChunkserver, whole.substr(0, at))) << at;
    std::string changed = whole;
    changed[at] = changed[at] == 'A' ? 'z' : 'A';
    EXPECT_FALSE(token_for(kChunkserver, changed)) << at;
  }
}

}  // namespace
}  // namespace gfs::bus
