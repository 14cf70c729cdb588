// Who is served and who is refused for its protocol number, and the fields of an error on their way between nodes.
#include <gmock/gmock.h>

#include <memory>

#include "base/log.h"
#include "bus/endpoint.h"
#include "tests/sim/environment/sim_bus.h"
#include "tests/sim/environment/sim_executor.h"

namespace gfs::bus {
namespace {

using testing::HasSubstr;

constexpr std::string_view kAddress = "sim://server";

Error detailed_error() {
  return {.code = Code::replica_failed,
          .message = "a member has failed",
          .why = {{"cs1", "no answer", Code::deadline, Cause::source_stalled}, {"cs2", "it is late"}},
          .cause = Cause::no_quorum,
          .advice = "wait"};
}

// Keeps the envelopes of the replies to requests that a test has encoded itself.
struct HandwrittenClient final : Bus::Receiver {
  void on_message(const Peer&, Frames frames) override { replies.push_back(decode<Envelope>(frames.envelope).value()); }
  void on_data(Frames) override {}
  void on_event(const Address&, std::string, Frames) override {}
  void on_link_lost(const Peer&, const LinkLoss&) override {}
  std::vector<Envelope> replies;
};

class ProtocolNumbers : public testing::Test {
 public:
  Task<FileInfo> stat(Stat ask, Caller) {
    if (ask.path == "/error") co_await fail(detailed_error());
    ++served;
    co_return FileInfo();
  }
  Task<Hello::Reply> hello(Hello, Caller) {
    ++served;
    co_return Hello::Reply();
  }

 protected:
  ProtocolNumbers() {
    log::set_level(log::Level::off);
    server.serve<&ProtocolNumbers::stat>(*this);
    server.serve<&ProtocolNumbers::hello>(*this);
    server.on_other_protocol([this](const OtherProtocol& other) { refused.push_back(other.role); });
    EXPECT_TRUE(server_bus.listen({.control = Address(kAddress)}).has_value());
    handwritten_bus.attach(&handwritten);
  }

  Result<FileInfo> call(std::string path) {
    const Stat ask{std::move(path)};
    return world.run(client.call(Peer::at(Address(kAddress)), ask));
  }
  Envelope exchange(Bytes envelope, Bytes body) {
    EXPECT_TRUE(handwritten_bus.send(Peer::at(Address(kAddress)), {std::move(envelope), std::move(body), {}}));
    world.run_for(1s);
    return std::exchange(handwritten.replies, {}).at(0);
  }
  // A request with the keys that protocol.md lists.
  static Bytes public_request(const std::string& kind, Role role = kClient) {
    msgpack::sbuffer buffer;
    msgpack::packer packer(buffer);
    packer.pack_map(7).pack("v").pack(1).pack("type").pack(1).pack("role").pack(static_cast<int>(role));
    packer.pack("kind").pack(kind).pack("id").pack(7).pack("deadline_ms").pack(1000).pack("seeks").pack(true);
    return Bytes::copy_of(buffer.data(), buffer.size());
  }

  SimExecutor world;
  SimNetwork network{world, 1};
  NodeExecutor executor{world};
  Random random{5};
  SimBus server_bus{network, executor, "server"}, client_bus{network, executor, "client"};
  HandwrittenClient handwritten;
  SimBus handwritten_bus{network, executor, "handwritten"};
  Endpoint server{executor, random, server_bus, {.role = kMaster, .program = "gfs-master 9"}};
  Endpoint client{executor, random, client_bus, {.role = kClient, .seeks = true}};
  int served = 0;
  std::vector<Role> refused;
};

TEST_F(ProtocolNumbers, ARefusalIsAnOutageThatSaysWhatToUpgrade) {
  for (const bool is_newer : {true, false}) {
    server.set_protocol(is_newer ? kProtocolVersion + 1 : kProtocolVersion - 1);
    const Error error = call("/a").error();
    EXPECT_EQ(error.code, Code::unreachable);
    EXPECT_EQ(error.cause, Cause::other_protocol);
    EXPECT_EQ(peer_is_newer(error), is_newer);
    EXPECT_THAT(error.message, HasSubstr(is_newer ? "upgrade gfs on this machine" : "upgrade gfs on that machine"));
  }
  EXPECT_EQ(served, 0);
  EXPECT_THAT(refused, testing::ElementsAre(kClient, kClient));
  server.set_protocol(kProtocolVersion);
  EXPECT_TRUE(call("/a").has_value());
}

TEST_F(ProtocolNumbers, AThirdPartyClientIsAnsweredInItsOwnNumber) {
  for (const Envelope& reply : {exchange(public_request("hello"), encode(Hello{"my client 1"})),
                                exchange(public_request("master.stat"), encode(Stat{"/a"}))}) {
    EXPECT_EQ(reply.v, kPublicProtocol);
    EXPECT_EQ(reply.code, 0);
  }
  const Envelope failed = exchange(public_request("master.stat"), encode(Stat{"/error"}));
  EXPECT_EQ(failed.v, kPublicProtocol);
  EXPECT_THAT(failed.why, testing::ElementsAre("cs1", "deadline: no answer", "cs2", "it is late"));
}

TEST_F(ProtocolNumbers, OwnProgramsWithThePublicNumberGetAnErrorThatTheyRetry) {
  const Envelope running{.v = kPublicProtocol, .kind = "master.stat", .id = 7, .deadline_ms = 1000, .seeks = true};
  for (const Envelope& reply : {exchange(encode(running), encode(Stat{"/a"})),
                                exchange(public_request("hello"), encode(Hello{"gfs-cli 0.7.0"})),
                                exchange(public_request("hello", kChunkserver), encode(Hello()))}) {
    EXPECT_EQ(reply.v, kPublicProtocol);
    EXPECT_EQ(reply.id, 7U);
    EXPECT_EQ(static_cast<Code>(reply.code), Code::unreachable);
    EXPECT_THAT(reply.text, HasSubstr("upgrade gfs on this machine"));
  }
  EXPECT_EQ(served, 0);
}

TEST_F(ProtocolNumbers, AnErrorArrivesWithItsFields) {
  const Error error = call("/error").error(), sent = detailed_error();
  EXPECT_EQ(error.why, sent.why);
  EXPECT_EQ(error.cause, sent.cause);
  EXPECT_EQ(error.advice, sent.advice);
  EXPECT_TRUE(error.reported);
}

}  // namespace
}  // namespace gfs::bus
