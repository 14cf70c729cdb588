// ZmqBus with keys, on this test's own sockets: which clients get a reply, and which are rejected.
#include <gtest/gtest.h>

#include <functional>
#include <optional>

#include "base/log.h"
#include "bus/dial_errors.h"
#include "bus/zmq/zmq_bus.h"
#include "bus/zmq/zmq_context.h"
#include "tests/bus/keys_fixture.h"

namespace gfs::bus {
namespace {

struct Node final : Hearer {
  Node(EventLoop& loop, Keyring* keys) : random(7), bus(loop, random) {
    if (keys != nullptr) bus.use_keys(*keys);
    bus.attach(this);
  }

  Random random;
  ZmqBus bus;
};

class ZmqKeysTest : public testing::Test {
 protected:
  ZmqKeysTest() {
    log::set_level(log::Level::off);
    server.emplace(loop, &server_keys);
    server->echoes = &server->bus;
    const Result<ListenAt> bound = server->bus.listen({"tcp://127.0.0.1:0", "tcp://127.0.0.1:0", "tcp://127.0.0.1:0"});
    EXPECT_TRUE(bound) << bound.error().text();
    at = *bound;
    let_in({kClient, kReader});
  }
  // Keys 10, 11 ... get these roles.
  void let_in(std::vector<Role> roles) {
    std::vector<Keyring::Known> all{{{server_keys.own().key, "server", kMaster, ""}, {}}};
    for (std::size_t i = 0; i < roles.size(); ++i) {
      const auto number = static_cast<std::uint8_t>(10 + i);
      all.push_back({{pair(number).key, "k" + std::to_string(number), roles[i], ""}, {}});
    }
    server_keys.set(std::move(all));
  }
  bool until(const std::function<bool()>& done, Duration limit = 4s) { return run_until(loop, done, limit); }
  // Retries until the node's key is definitely rejected.
  bool is_turned_away(Node& node) {
    const Instant end = loop.now() + 5s;
    while (loop.now() < end) {
      const std::size_t before = node.losses.size();
      say(node);
      if (!until([&] { return node.losses.size() > before; })) return false;
      if (node.losses.back().starts_with(kNotLetIn)) return true;
    }
    return false;
  }
  void say(Node& node) { ASSERT_TRUE(node.bus.send(Peer::at(at.control), message())); }

  EventLoop loop;
  Keyring server_keys{pair(1)};
  std::optional<Node> server;
  ListenAt at;
  std::vector<KnownMaster> known() const { return {{at.control, pair(1).key}}; }
};

TEST_F(ZmqKeysTest, AMessageSaysWhoseKeySentIt) {
  Keyring keys(pair(11), known());
  Node client(loop, &keys);
  say(client);
  ASSERT_TRUE(until([&] { return client.senders.size() == 1; }));
  ASSERT_EQ(server->senders.size(), 1u);
  EXPECT_EQ(server->senders[0]->name, "k11");
  EXPECT_EQ(server->senders[0]->role, kReader);
  EXPECT_EQ(client.senders[0]->role, kMaster) << "the answer is from the owner of the server's key";
  ASSERT_TRUE(client.bus.push(at.data, message()));
  (void)until([&] { return !client.losses.empty(); }, 100ms);  // no key is known for that address
}

// Small messages are transparently combined into one frame once both ends support that.
TEST_F(ZmqKeysTest, MessagesArriveAsTheyWereSentInWhateverFrames) {
  Keyring keys(pair(11), known());
  Node client(loop, &keys);
  const std::string large(5000, 'x');
  std::vector<std::string> expected;
  for (int round = 0; round < 3; ++round) {
    const std::vector<Frames> all{message(),
                                  {Bytes::of("e"), {}, {}},
                                  {Bytes::of("e"), Bytes::of(large), {}},
                                  {Bytes::of(large.substr(0, 4096)), {}, {}},
                                  {Bytes::of("e"), {}, Bytes::of(large)}};
    for (const Frames& one : all) {
      expected.push_back(std::string(one.envelope.view()) + "|" + std::string(one.body.view()) + "|" +
                         std::string(one.payload.view()));
      ASSERT_TRUE(client.bus.send(Peer::at(at.control), one));
    }
    ASSERT_TRUE(until([&] { return client.heard.size() == expected.size(); }));
  }
  EXPECT_EQ(server->heard, expected);
  EXPECT_EQ(client.heard, expected);
}

TEST_F(ZmqKeysTest, StrangersGetNothing) {
  Keyring unknown(pair(99), known()), wrong_server(pair(10), {{at.control, pair(2).key}});
  Node open(loop, nullptr), stranger(loop, &unknown), misled(loop, &wrong_server);
  say(open);
  ASSERT_TRUE(until([&] { return !open.losses.empty(); }));
  EXPECT_TRUE(open.losses[0].starts_with(kNotLetIn)) << open.losses[0];
  for (Node* one : {&stranger, &misled}) {
    EXPECT_TRUE(is_turned_away(*one));
    EXPECT_GT(one->losses.size(), 1u) << "a new key may not be known everywhere yet";
    EXPECT_TRUE(one->senders.empty());
  }
  EXPECT_TRUE(server->senders.empty());
}

TEST_F(ZmqKeysTest, AKeyThatIsRevokedLosesItsConnection) {
  Keyring keys(pair(10), known());
  Node client(loop, &keys);
  say(client);
  ASSERT_TRUE(until([&] { return client.senders.size() == 1; }));
  let_in({});
  ASSERT_TRUE(until([&] { return !client.losses.empty(); }, 2s));
  EXPECT_FALSE(client.losses[0].starts_with(kNotLetIn)) << "it had one";
  EXPECT_TRUE(is_turned_away(client));
  EXPECT_EQ(server->senders.size(), 1u);
}

// The connection must be closed, not just forgotten, or its peer would get neither replies nor an error.
TEST_F(ZmqKeysTest, AKeyThatIsRevokedWhileItTalksLosesItsConnection) {
  Keyring keys(pair(10), known());
  Node client(loop, &keys);
  say(client);
  ASSERT_TRUE(until([&] { return client.senders.size() == 1; }));
  for (int i = 0; i < 200; ++i) say(client);
  ASSERT_TRUE(until([&] { return server->senders.size() > 1; }));
  let_in({});
  for (int i = 0; i < 200; ++i) say(client);
  EXPECT_TRUE(until([&] { return !client.losses.empty(); }, 2s));
}

TEST_F(ZmqKeysTest, AKeyThatIsRevokedBeforeItsFirstMessageLosesItsConnection) {
  Keyring keys(pair(10), known());
  Node client(loop, &keys);
  client.bus.connect_ahead(at.control, Bus::Port::control);
  ASSERT_TRUE(until([&] { return client.bus.reaches(at.control, false); }));
  let_in({});
  (void)until([] { return false; }, 50ms);  // the server closes the connections that it knows
  say(client);
  EXPECT_TRUE(until([&] { return !client.losses.empty(); }, 2s));
  EXPECT_TRUE(server->senders.empty());
}

TEST_F(ZmqKeysTest, ARecalledKeyGetsMessagesOnlyIfTheListConfirmsIt) {
  for (const std::uint8_t listed : {2, 1}) {
    Keyring keys(pair(10));
    keys.recall_servers(known());
    Node client(loop, &keys);
    client.bus.connect_ahead(at.control, Bus::Port::control);
    ASSERT_TRUE(until([&] { return client.bus.reaches(at.control, false); }));
    keys.set({{{pair(listed).key, "server", kChunkserver, ""}, {at.control}}});
    say(client);
    ASSERT_TRUE(until([&] { return !client.losses.empty() || !client.senders.empty(); }));
    EXPECT_EQ(server->senders.size(), listed == 1 ? 1u : 0u);
    EXPECT_EQ(client.bus.counters().connections, 1u);
  }
}

// A peer can choose a routing id that looks like one that ZeroMQ generated, and reuse it with another key.
TEST_F(ZmqKeysTest, AKeyIsThatOfItsOwnConnection) {
  for (std::uint8_t number : {10, 11}) {
    zmq::socket_t socket(shared_context(), zmq::socket_type::dealer);
    socket.set(zmq::sockopt::linger, 0);
    socket.set(zmq::sockopt::routing_id, std::string_view("\0abcd", 5));
    const KeyPair own = pair(number);
    socket.set(zmq::sockopt::curve_publickey, zmq::buffer(own.key.bytes));
    socket.set(zmq::sockopt::curve_secretkey, zmq::buffer(own.secret.bytes));
    socket.set(zmq::sockopt::curve_serverkey, zmq::buffer(pair(1).key.bytes));
    socket.connect(at.control);
    socket.send(zmq::str_buffer("e"), zmq::send_flags::sndmore);
    socket.send(zmq::str_buffer("b"));
    (void)until([&, before = server->senders.size()] { return server->senders.size() > before; }, 1s);
  }
  ASSERT_FALSE(server->senders.empty());
  for (const auto& sender : server->senders) EXPECT_EQ(sender->name, "k10") << "the other one was refused";
  EXPECT_EQ(server->senders.size(), 1u);
}

TEST_F(ZmqKeysTest, EventsEndForARevokedKeyAndGoOnForOthers) {
  Keyring first(pair(10), {{at.events, pair(1).key}}), second(pair(11), {{at.events, pair(1).key}});
  Node goes(loop, &first), stays(loop, &second);
  for (Node* one : {&goes, &stays}) ASSERT_TRUE(one->bus.subscribe(at.events, ""));
  const auto heard = [&](Node& node, const std::string& topic) {
    return until([&] {
      (void)server->bus.publish(topic, message());
      return std::ranges::find(node.topics, topic) != node.topics.end();
    });
  };
  ASSERT_TRUE(heard(goes, "a"));
  ASSERT_TRUE(heard(stays, "a"));
  std::vector<Keyring::Known> left{{{pair(11).key, "k11", kReader, ""}, {}}};
  server_keys.set(std::move(left));
  ASSERT_TRUE(heard(stays, "b"));
  EXPECT_EQ(std::ranges::find(goes.topics, "b"), goes.topics.end());
}

}  // namespace
}  // namespace gfs::bus
