// ZmqBus with host names, on loopback: lookups that hang, unknown names, several addresses, and addresses that change.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/log.h"
#include "bus/address.h"
#include "bus/dial_errors.h"
#include "bus/host_address.h"
#include "bus/zmq/zmq_bus.h"
#include "tests/bus/names/fake_names.h"
#include "tests/bus/run_until.h"

namespace gfs::bus {
namespace {

using testing::HasSubstr;

Frames message(std::string body) { return {Bytes::of("e"), Bytes::of(std::move(body)), {}}; }

struct Node final : Bus::Receiver {
  Node(EventLoop& loop, NameService& names) : random(7), bus(loop, random, {}, names) { bus.attach(this); }

  void on_message(const Peer& from, Frames frames) override {
    messages.emplace_back(from, frames);
    if (echoes) EXPECT_TRUE(bus.send(from, std::move(frames)));
  }
  void on_data(Frames) override {}
  void on_event(const Address&, std::string topic, Frames) override { topics.push_back(std::move(topic)); }
  void on_link_lost(const Peer& peer, const LinkLoss& loss) override { losses.emplace_back(peer, loss); }

  Random random;
  bool echoes = false;
  std::vector<std::pair<Peer, Frames>> messages;
  std::vector<std::string> topics;
  std::vector<std::pair<Peer, LinkLoss>> losses;
  ZmqBus bus;  // last, so that it is destroyed first
};

class ZmqNamesTest : public testing::Test {
 protected:
  ZmqNamesTest() { log::set_level(log::Level::off); }

  bool until(const std::function<bool()>& done, Duration limit = 4s) { return run_until(loop_, done, limit); }
  // "tcp://board:PORT", where `node` now listens at `number`.
  Address listen(Node& node, const std::string& number, std::string port = "0") {
    node.echoes = true;
    Result<ListenAt> bound = node.bus.listen({.control = with_host("tcp://board:" + port, number)});
    EXPECT_TRUE(bound) << bound.error().text();
    return bound ? "tcp://board" + bound->control.substr(bound->control.rfind(':')) : "";
  }
  // An answer, or why there is none.
  std::string ask(Node& client, const Address& to) {
    const std::size_t answers = client.messages.size(), losses = client.losses.size();
    EXPECT_TRUE(client.bus.send(Peer::at(to), message("b")));
    if (!until([&] { return client.messages.size() > answers || client.losses.size() > losses; })) return "nothing";
    if (client.messages.size() == answers) return client.losses.back().second.reason;
    EXPECT_EQ(client.messages.back().first, Peer::at(to)) << "the peer keeps the name by which it was dialled";
    return "answered";
  }
  // Retries as real callers do, because a name is resolved again only after a delay.
  std::string ask_until_answered(Node& client, const Address& to) {
    std::string last;
    for (const Instant end = loop_.now() + 4s; last != "answered" && loop_.now() < end;) last = ask(client, to);
    return last;
  }
  bool has_ipv6() {
    Node probe(loop_, names_);
    return probe.bus.listen({.control = "tcp://[::1]:0"}).has_value();
  }

  EventLoop loop_;
  FakeNames names_;
};

TEST_F(ZmqNamesTest, ASilentNameDelaysNoOther) {
  Node server(loop_, names_), client(loop_, names_);
  const Address address = listen(server, "127.0.0.1");
  names_.table["board"] = {"127.0.0.1"};
  names_.silent.insert("dead");
  const Instant begun = loop_.now();
  ASSERT_TRUE(client.bus.send(Peer::at("tcp://dead:7500"), message("b")));
  EXPECT_EQ(ask(client, address), "answered");
  EXPECT_TRUE(client.losses.empty());
  ASSERT_TRUE(until([&] { return !client.losses.empty(); }));
  EXPECT_GE(loop_.now() - begun, 2s);
  EXPECT_TRUE(client.losses[0].second.never_connected);
  EXPECT_THAT(client.losses[0].second.reason, HasSubstr("unknown host dead"));
}

TEST_F(ZmqNamesTest, ASilentNameIsDialledWhereItWasLast) {
  Node client(loop_, names_);
  names_.table["board"] = {"127.0.0.1"};
  std::string port = "0";
  for (int life = 0; life < 2; ++life) {
    Node server(loop_, names_);
    const Address address = listen(server, "127.0.0.1", port);
    port = address.substr(address.rfind(':') + 1);
    EXPECT_EQ(ask(client, address), "answered") << life;
    client.bus.hang_up(Peer::at(address));
    names_.silent.insert("board");
  }
}

TEST_F(ZmqNamesTest, OnlyARefusalSaysThatThereIsNoListener) {
  Node client(loop_, names_);
  Address address;
  {
    Node gone(loop_, names_);
    address = listen(gone, "127.0.0.1");
  }
  names_.table["board"] = {"127.0.0.1"};
  std::string why;
  // ZeroMQ closes the listener later, and until then a connection can end at any stage.
  while ((why = ask(client, address)) == "answered" || why.starts_with("the connection was closed")) {
  }
  EXPECT_THAT(why, HasSubstr(kRefused));
  EXPECT_EQ(client.losses.back().second.cause, Cause::connection_refused);
  why = ask(client, "tcp://nosuchhost:7500");
  EXPECT_THAT(why, HasSubstr("unknown host nosuchhost"));
  EXPECT_NE(client.losses.back().second.cause, Cause::connection_refused);
}

TEST_F(ZmqNamesTest, EveryAddressOfAHostIsTried) {
  if (!has_ipv6()) GTEST_SKIP() << "this machine has no IPv6";
  for (const HostNumbers& numbers : {HostNumbers{"::1"}, {"127.0.0.1", "::1"}, {"::1", "127.0.0.1"}}) {
    for (const std::string& one : numbers) {
      SCOPED_TRACE(numbers.front() + " ... " + one);
      Node server(loop_, names_), client(loop_, names_);
      names_.table["board"] = numbers;
      const Address address = listen(server, one);
      EXPECT_EQ(ask(client, address), "answered");
      EXPECT_EQ(client.bus.counters().connections, 1u);
      EXPECT_TRUE(client.losses.empty());
    }
  }
}

TEST_F(ZmqNamesTest, ABoardWithANewAddressIsFound) {
  Node client(loop_, names_);
  names_.table["board"] = {"127.0.0.1"};
  std::optional<Node> server;
  server.emplace(loop_, names_);
  const Address address = listen(*server, "127.0.0.1");
  ASSERT_EQ(ask(client, address), "answered");
  server.reset();
  server.emplace(loop_, names_);
  listen(*server, "127.0.0.2", address.substr(address.rfind(':') + 1));
  names_.table["board"] = {"127.0.0.2"};
  EXPECT_EQ(ask_until_answered(client, address), "answered");
}

TEST_F(ZmqNamesTest, ASubscriptionFollowsItsPublisher) {
  Node client(loop_, names_);
  std::optional<Node> publisher;
  std::string port = "0";
  for (const std::string number : {"127.0.0.1", "127.0.0.2"}) {
    SCOPED_TRACE(number);
    publisher.reset();
    publisher.emplace(loop_, names_);
    publisher->echoes = true;
    Result<ListenAt> bound =
        publisher->bus.listen({.control = "tcp://" + number + ":0", .events = "tcp://" + number + ":" + port});
    ASSERT_TRUE(bound) << bound.error().text();
    names_.table["board"] = {number};
    port = bound->events.substr(bound->events.rfind(':') + 1);
    if (client.topics.empty()) ASSERT_TRUE(client.bus.subscribe("tcp://board:" + port, "t"));
    const Address control = "tcp://board" + bound->control.substr(bound->control.rfind(':'));
    EXPECT_EQ(ask_until_answered(client, control), "answered");
    const std::size_t before = client.topics.size();
    EXPECT_TRUE(until([&] {
      EXPECT_TRUE(publisher->bus.publish("t", message("b")));
      return client.topics.size() > before;
    }));
  }
}

}  // namespace
}  // namespace gfs::bus
