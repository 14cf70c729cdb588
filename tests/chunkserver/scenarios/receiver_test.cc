// Commands between chunkservers name their receiver, so a wrong address cannot make one replica count as several.
#include "base/mutant.h"
#include "tests/chunkserver/server_fixture.h"

namespace gfs::chunkserver {
namespace {

class ReceiverTest : public ServerTest {
 protected:
  // The addresses of members 1 and 2 lead to server 0, as 127.0.0.1 would on three machines with the same ports.
  bus::Configure all_at_one_address(std::uint64_t version) {
    bus::Configure order = configuration(version, {0, 1, 2}, true);
    for (bus::Member& member : order.members) {
      member.control = nodes[0]->control();
      member.data = nodes[0]->data();
    }
    return order;
  }
};

TEST_F(ReceiverTest, I41_OneCopyNeverCountsAsThree) {
  start(3);
  const Result<bus::Configure::Reply> configured = configure(all_at_one_address(1));
  ASSERT_FALSE(configured);
  EXPECT_EQ(configured.error().code, Code::replica_failed);
  EXPECT_NE(configured.error().message.find(id_of(1).text()), std::string::npos) << configured.error().message;
  EXPECT_FALSE(write({0}, 1, 0, "hello")) << "nothing is acknowledged";
  EXPECT_EQ(inspect(1).error().code, Code::not_found);
}

TEST_F(ReceiverTest, I41_TheMutantAcknowledgesOneCopyAsThree) {
  ScopedMutant bug("orders_of_others_obeyed");
  start(3);
  ASSERT_TRUE(configure(all_at_one_address(1)));
  EXPECT_TRUE(write({0}, 1, 0, "hello"));
  EXPECT_EQ(inspect(1).error().code, Code::not_found);
  EXPECT_EQ(inspect(2).error().code, Code::not_found);
}

TEST_F(ReceiverTest, OnlyTheNamedServerAnswers) {
  start(3);
  ASSERT_TRUE(configure(1, {0, 1}, true));
  ASSERT_TRUE(write({0, 1}, 1, 0, "old"));
  const auto read_as = [this](ServerId receiver) {
    bus::ReadChunk question;
    question.handle = chunk;
    question.version = Version{1};
    question.size = 3;
    bus::CallOptions options;
    options.receiver = receiver;
    return ask(nodes[1]->control(), std::move(question), options);
  };
  EXPECT_EQ(read_as(id_of(2)).error().code, Code::unreachable);
  EXPECT_TRUE(read_as(id_of(1)));
  EXPECT_TRUE(read_as({})) << "simple clients name no receiver";
}

TEST_F(ReceiverTest, AServerOnAWildcardAdvertisesItsMachinesAddress) {
  start(1);
  nodes[0]->wild = true;
  restart(0);
  const bus::RegisterServer& told = master.servers.begin()->second;
  EXPECT_EQ(told.control, "tcp://cs0:7510");
  EXPECT_EQ(told.data, "tcp://cs0:7511");
  EXPECT_EQ(told.here, "cs0");
  EXPECT_EQ(told.there, "master");
  // DHCP gives the machine another address.
  nodes[0]->bus->move_to("cs0-new");
  EXPECT_TRUE(until([&] { return master.servers.begin()->second.control == "tcp://cs0-new:7510"; }, 5s));
  bus::Hello hello{"test"};
  const Result<bus::Hello::Reply> answer = ask("tcp://cs0-new:7510", hello);
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->server, master.servers.begin()->first);
}

}  // namespace
}  // namespace gfs::chunkserver
