// A group of real masters on simulated disks and one simulated network, and a client.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bus/messages/client/masters.h"
#include "tests/master/master_fixture.h"

namespace gfs::master {

class MasterGroupTest : public testing::Test {
 protected:
  // The first one is at kMasterAddress, where a FakeServer registers.
  struct Node {
    Node(World& world, int number)
        : host(number == 0 ? "master" : "m" + std::to_string(number)),
          address("sim://" + host),
          platter(world.clock, 100 + number) {}

    std::string host;
    bus::Address address;
    SimDisk platter;
    std::unique_ptr<Disk> disk;
    std::optional<bus::SimBus> bus;
    std::unique_ptr<Master> master;
    std::optional<Error> fatal;
  };

  MasterGroupTest() {
    for (int i = 0; i < 4; ++i) nodes.push_back(std::make_unique<Node>(world, i));
    client_bus.emplace(world.network, world.clock, "client");
    client.emplace(world.clock, world.random, *client_bus,
                   bus::Endpoint::Options{.role = bus::kClient, .program = "test", .seeks = true});
  }
  ~MasterGroupTest() override {
    client->stop();
    for (auto& node : nodes) {
      EXPECT_FALSE(node->fatal) << node->host << ": " << node->fatal->text();
      kill(*node);
    }
  }

  // `join`: empty for a later start.
  Result<> start(Node& node, bool format, const bus::Address& join = {}) {
    Result<> started = world.clock.run(begin(node, format, join));
    if (started && format) greet(*client);
    return started;
  }
  Task<> begin(Node& node, bool format, const bus::Address& join = {}) {
    Settings settings = base;
    settings.listen.control = node.address;
    settings.format = format;
    settings.join = join;
    settings.recover_alone = std::exchange(recover_alone, false);
    settings.fatal = [&node](const Error& error) { node.fatal = error; };
    node.disk = node.platter.mount(world.clock);
    node.bus.emplace(world.network, world.clock, node.host);
    node.master = std::make_unique<Master>(world.clock, world.random, *node.bus, *node.disk, std::move(settings));
    return node.master->start();
  }
  // The first call of a client.
  void greet(bus::Endpoint& one) {
    const Result<bus::Hello::Reply> said =
        world.clock.run(one.call(bus::Peer::at(nodes[0]->address), bus::Hello{"test"}));
    ASSERT_TRUE(said);
    one.set_cluster(said->cluster);
  }
  void kill(Node& node, bool power_cut = false) {
    node.master.reset();
    node.bus.reset();
    node.disk.reset();
    if (power_cut) node.platter.power_cut();
  }
  void make_group(int size = 3) {
    ASSERT_TRUE(start(*nodes[0], true));
    for (int i = 1; i < size; ++i) {
      const Result<> joined = start(*nodes[static_cast<std::size_t>(i)], false, nodes[0]->address);
      ASSERT_TRUE(joined) << joined.error().text();
      ASSERT_TRUE(wait([&] { return voters() == static_cast<std::size_t>(i) + 1; })) << i;
    }
  }
  bool wait(const std::function<bool()>& done, Duration limit = 30s) { return world.clock.run_until(done, limit); }
  Node* leader() {
    for (auto& node : nodes) {
      if (node->master && node->master->leads()) return node.get();
    }
    return nullptr;
  }
  std::size_t voters() {
    if (leader() == nullptr) return 0;
    const auto listed = call(leader()->address, bus::ListMasters{});
    if (!listed) return 0;
    return static_cast<std::size_t>(
        std::ranges::count_if(listed->masters, [](const auto& one) { return one.role != "learner"; }));
  }

  template <class M>
  Result<typename M::Reply> call(const bus::Address& to, M ask, RequestId request = {}, Duration deadline = 1s) {
    bus::CallOptions options{deadline, request};
    return world.clock.run(client->call(bus::Peer::at(to), std::move(ask), options));
  }
  template <class M>
  Task<> send(bus::Address to, M ask, RequestId request) {
    bus::CallOptions options{1s, request};
    (void)co_await client->call(bus::Peer::at(std::move(to)), std::move(ask), options);
  }
  // As a client does it: it goes where it is sent, and tries again under the same id.
  template <class M>
  Result<typename M::Reply> ask(M message, Duration limit = 10s) {
    const RequestId request{ClientId::random(world.random), 1};
    const Instant end = world.clock.now() + limit;
    for (std::size_t at = 0;; ++at) {
      const bus::Address to = nodes[at % 3]->address;
      M copy = message;
      Result<typename M::Reply> reply = call(to, std::move(copy), request, 100ms);
      const bool again = !reply && (reply.error().code == Code::not_leader || reply.error().code == Code::unavailable ||
                                    reply.error().code == Code::unreachable || reply.error().code == Code::lost_link ||
                                    reply.error().code == Code::deadline);
      if (!again || world.clock.now() > end) return reply;
      world.clock.run_for(5ms);
    }
  }
  bool has(const bus::Address& at, const std::string& path) {
    const auto there = call(at, bus::Exists{path});
    return there && there->exists;
  }

  World world;
  Settings base;
  bool recover_alone = false;
  std::vector<std::unique_ptr<Node>> nodes;
  std::optional<bus::SimBus> client_bus;
  std::optional<bus::Endpoint> client;
};

}  // namespace gfs::master
