// NodeBus: a cluster enables keys while its nodes exchange messages.
#include "bus/zmq/keys/node_bus.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include "base/log.h"
#include "bus/dial_errors.h"
#include "tests/bus/keys_fixture.h"

namespace gfs::bus {
namespace {

class NodeBusTest : public testing::Test {
 protected:
  struct Node : Hearer {
    Node(EventLoop& loop, std::uint8_t number, const ListenAt& at, std::vector<KnownMaster> known = {})
        : keys(pair(number), std::move(known), true), random(number), bus(loop, random, keys) {
      bus.attach(this);
      echoes = &bus;
      const Result<ListenAt> bound = bus.listen(at);
      EXPECT_TRUE(bound) << bound.error().text();
    }
    Keyring keys;
    Random random;
    NodeBus bus;
  };
  // A client program.
  struct Person : Hearer {
    Person(EventLoop& loop, Keyring* keys) : random(9), bus(loop, random) {
      if (keys != nullptr) bus.use_keys(*keys);
      bus.attach(this);
    }
    Random random;
    ZmqBus bus;
  };

  NodeBusTest() { log::set_level(log::Level::off); }
  ListenAt place(const std::string& name) const {
    const std::string path = "ipc://" + testing::TempDir() + "gfs-node-" + std::to_string(getpid()) + name;
    return {path, path + ".data", path + ".events"};
  }
  std::vector<Keyring::Known> all() const {
    return {{{pair(1).key, "one", kMaster, ""}, {one.control}},
            {{pair(2).key, "two", kChunkserver, ""}, {two.control}},
            {{pair(3).key, "person", kClient, ""}, {}}};
  }
  bool until(const std::function<bool()>& done, Duration limit = 4s) { return run_until(loop, done, limit); }

  EventLoop loop;
  const ListenAt one = place("one"), two = place("two");
};

bool has_key(const std::vector<std::shared_ptr<const Identity>>& senders) {
  return !senders.empty() && senders.back() != nullptr;
}

TEST_F(NodeBusTest, EachMessageIsAnsweredWhileTheClusterGetsKeys) {
  Node a(loop, 1, one), b(loop, 2, two);
  a.echoes = nullptr;
  Person stranger(loop, nullptr);
  std::size_t said = 0, asked = 0;
  // One message at a time, until `done`.
  const auto talk_until = [&](const std::function<bool()>& done) {
    const Instant end = loop.now() + 8s;
    while (!done() && loop.now() < end) {
      EXPECT_TRUE(a.bus.send(Peer::at(two.control), message()));
      EXPECT_TRUE(a.bus.push(two.data, message()));
      ++said;
      if (!until([&] { return a.senders.size() == said; })) return false;
    }
    return done();
  };
  const auto stranger_is_heard = [&] {
    EXPECT_TRUE(stranger.bus.send(Peer::at(two.control), message()));
    ++asked;
    return until([&] { return stranger.senders.size() == asked; });
  };
  ASSERT_TRUE(talk_until([&] { return said == 10; }));
  EXPECT_FALSE(has_key(b.senders));
  ASSERT_TRUE(stranger_is_heard());

  a.keys.set(all(), true);  // this node gets the key list first
  ASSERT_TRUE(talk_until([&] { return said == 20; }));
  b.keys.set(all(), true);
  ASSERT_TRUE(talk_until([&] { return has_key(b.senders) && has_key(b.data); }));
  EXPECT_EQ(b.senders.back()->name, "one");
  ASSERT_TRUE(stranger_is_heard());
  Keyring own(pair(3), {{two.control, pair(2).key}});
  Person person(loop, &own);
  ASSERT_TRUE(person.bus.send(Peer::at(two.control), message()));
  ASSERT_TRUE(until([&] { return person.senders.size() == 1; })) << "it finds the way to keys";
  EXPECT_EQ(b.senders.back()->name, "person");

  b.keys.set(all());
  a.keys.set(all());
  ASSERT_TRUE(until([&] { return !stranger.losses.empty(); }));
  ASSERT_TRUE(talk_until([&] { return said % 20 == 0; }));
  EXPECT_LE(a.losses.size(), 2u) << "those of the open ways, where answers might have been missing";
  stranger.losses.clear();
  EXPECT_TRUE(until([&] {
    (void)stranger.bus.send(Peer::at(two.control), message());
    return !stranger.losses.empty() && stranger.losses.back().starts_with(kNotLetIn);
  })) << "it is told why";
  Keyring late(pair(3), {{two.control, pair(2).key}});
  Person latecomer(loop, &late);
  ASSERT_TRUE(latecomer.bus.send(Peer::at(two.control), message()));
  ASSERT_TRUE(until([&] { return latecomer.senders.size() == 1; })) << "keys are taken at the first ports now";
}

// A plain connection that the node itself opened must not bypass authentication.
TEST_F(NodeBusTest, NobodyIsHeardOnOldConnectionsOnceKeysAreRequired) {
  Node a(loop, 1, one);
  a.echoes = nullptr;
  Person stranger(loop, nullptr);
  ASSERT_TRUE(stranger.bus.listen(two));
  ASSERT_TRUE(a.bus.send(Peer::at(two.control), message()));
  Peer caller;
  stranger.on_heard = [&](const Peer& from) { caller = from; };
  ASSERT_TRUE(until([&] { return !caller.empty(); }));
  ASSERT_TRUE(stranger.bus.send(caller, message()));
  ASSERT_TRUE(until([&] { return a.senders.size() == 1; }));
  a.keys.set(all(), true);
  ASSERT_TRUE(stranger.bus.send(caller, message()));
  ASSERT_TRUE(until([&] { return a.senders.size() == 2; }));
  a.keys.set(all());
  const auto more_come = [&] {
    (void)stranger.bus.send(caller, message());
    return a.senders.size() > 3;
  };
  EXPECT_FALSE(until(more_come, 500ms)) << "one may have been on its way";
}

// A node must stay reachable if another program uses its side ports.
TEST_F(NodeBusTest, ANodeWithoutPortsForKeysGoesOn) {
  Person other(loop, nullptr);
  ASSERT_TRUE(other.bus.listen({beside(two.control), {}, {}}));
  Node a(loop, 1, one), b(loop, 2, two);
  a.echoes = nullptr;
  const auto answered = [&] {
    const std::size_t before = a.senders.size();
    (void)a.bus.send(Peer::at(two.control), message());
    return until([&] { return a.senders.size() > before; }, 1s);
  };
  for (Node* node : {&a, &b}) node->keys.set(all(), true);
  (void)until([] { return false; }, 300ms);
  EXPECT_TRUE(answered());
  for (Node* node : {&a, &b}) node->keys.set(all());
  bool done = false;
  for (int i = 0; i < 10 && !done; ++i) done = answered() && has_key(b.senders);
  EXPECT_TRUE(done);
}

TEST_F(NodeBusTest, EventsGoOnWhileTheClusterGetsKeys) {
  Node a(loop, 1, one), b(loop, 2, two);
  ASSERT_TRUE(a.bus.subscribe(two.events, ""));
  const auto heard = [&](const std::string& topic) {
    return until([&] {
      EXPECT_TRUE(b.bus.publish(topic, message()));
      return std::ranges::find(a.topics, topic) != a.topics.end();
    });
  };
  ASSERT_TRUE(heard("open"));
  for (Node* node : {&a, &b}) node->keys.set(all(), true);
  ASSERT_TRUE(heard("both"));
  for (Node* node : {&a, &b}) node->keys.set(all());
  ASSERT_TRUE(heard("keys"));
}

TEST_F(NodeBusTest, ANodeThatWasStoppedMeanwhileWaitsBeforeItLetsInStrangers) {
  Node a(loop, 1, one, {{two.control, pair(2).key}});
  Person stranger(loop, nullptr);
  ASSERT_TRUE(stranger.bus.send(Peer::at(one.control), message()));
  ASSERT_TRUE(until([&] { return !stranger.losses.empty(); }));
  a.keys.set(all(), true);
  ASSERT_TRUE(until([&] {
    (void)stranger.bus.send(Peer::at(one.control), message());
    return !stranger.senders.empty();
  }));
}

}  // namespace
}  // namespace gfs::bus
