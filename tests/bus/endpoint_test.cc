// Typed calls over a simulated network: every outcome of a call, everything that a server refuses, the limits, and
// cancelled handlers and calls.
#include "bus/endpoint.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/log.h"
#include "bus/messages/client/chunkserver.h"
#include "bus/messages/cluster/chunk_replicas.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "tests/sim/environment/sim_bus.h"
#include "tests/sim/environment/sim_executor.h"

namespace gfs::bus {
namespace {

// Serves a few message kinds for the tests.
struct Service {
  explicit Service(Endpoint& e) : endpoint(e) {}

  Task<FileInfo> stat(Stat ask, Caller caller) {
    callers.push_back(caller);
    if (ask.path == "/error") co_await fail(Error{Code::not_found, "no file /error", {{"cs1", "timeout"}}});
    if (ask.path == "/stuck") co_await endpoint.executor().sleep(1h);
    if (ask.path == "/verbose") co_await fail(Code::conflict, "{}\xc3\xa4 and more", std::string(1023, 'x'));
    if (ask.path.starts_with("/slow")) {
      struct Guard {
        int& ended;
        ~Guard() { ++ended; }
      } guard{slow_ended};
      ++slow_begun;
      co_await endpoint.executor().sleep(1s);
      ++slow_finished;
    }
    FileInfo info;
    info.path = ask.path;
    if (ask.path == "/huge") info.path = std::string(3000, 'h');
    co_return info;
  }
  Task<Hello::Reply> hello(Hello, Caller) {
    Hello::Reply reply;
    reply.cluster = endpoint.cluster();
    co_return reply;
  }
  Task<ReadChunk::Reply> read(ReadChunk, Caller) {
    ReadChunk::Reply reply;
    reply.payload = stored;
    co_return reply;
  }
  Task<ApplyWrite::Reply> apply(ApplyWrite ask, Caller) {
    stored = ask.payload;
    ApplyWrite::Reply reply;
    reply.length = ask.payload.size();
    co_return reply;
  }
  Task<Configure::Reply> configure(Configure ask, Caller caller) {
    callers.push_back(caller);
    Configure::Reply reply;
    reply.length = ask.version.value;
    co_return reply;
  }
  void push(PushFragment fragment) { fragments.push_back(std::move(fragment)); }

  Endpoint& endpoint;
  Bytes stored;
  int slow_begun = 0, slow_finished = 0, slow_ended = 0;
  std::vector<Caller> callers;
  std::vector<PushFragment> fragments;
};

struct Node {
  Node(SimExecutor& world, SimNetwork& network, const std::string& host, Endpoint::Options options, BusLimits limits)
      : executor(world),
        random(5),
        bus(network, executor, host, limits),
        endpoint(executor, random, bus, std::move(options)),
        service(endpoint) {
    endpoint.serve<&Service::stat>(service);
    endpoint.serve<&Service::hello>(service);
    endpoint.serve<&Service::read>(service);
    endpoint.serve<&Service::apply>(service);
    endpoint.serve<&Service::configure>(service);
    endpoint.serve_data<&Service::push>(service);
    endpoint.on_link_lost([this](const Peer& peer, const LinkLoss&) { losses.push_back(peer); });
  }
  ~Node() { endpoint.stop(); }

  NodeExecutor executor;
  Random random;
  SimBus bus;
  Endpoint endpoint;
  Service service;
  std::vector<Peer> losses;
};

// Sends any frames that a test gives it, and keeps what it receives.
struct RawPeer final : Bus::Receiver {
  RawPeer(SimExecutor& world, SimNetwork& network) : executor(world), bus(network, executor, "raw-peer") {
    bus.attach(this);
  }
  void on_message(const Peer& from, Frames frames) override {
    peers.push_back(from);
    Result<Envelope> envelope = decode<Envelope>(frames.envelope);
    ASSERT_TRUE(envelope.has_value());
    received.push_back(*envelope);
  }
  void on_data(Frames) override {}
  void on_event(const Address&, std::string, Frames) override {}
  void on_link_lost(const Peer&, const LinkLoss&) override {}
  void send(const Peer& to, const Envelope& envelope, Bytes body = encode(Stat{"/a"})) {
    Result<> sent = bus.send(to, Frames{encode(envelope), std::move(body), {}});
    ASSERT_TRUE(sent.has_value()) << sent.error().text();
  }

  NodeExecutor executor;
  std::vector<Peer> peers;
  std::vector<Envelope> received;
  SimBus bus;
};

const Peer kServer = Peer::at("sim://server");

ClusterId cluster(std::uint8_t byte) {
  ClusterId id;
  id.bytes.fill(byte);
  return id;
}

class EndpointTest : public testing::Test {
 protected:
  EndpointTest() { log::set_level(log::Level::off); }

  std::unique_ptr<Node> node(const std::string& host, Endpoint::Options options = {}, BusLimits limits = {}) {
    auto made = std::make_unique<Node>(world_, network_, host, std::move(options), limits);
    made->endpoint.set_cluster(cluster(1));
    return made;
  }
  std::unique_ptr<Node> server(Endpoint::Options options = {.role = kMaster, .program = "server 1"},
                               BusLimits limits = {}) {
    auto made = node("server", std::move(options), limits);
    Result<ListenAt> bound =
        made->bus.listen({.control = "sim://server", .data = "sim://server-data", .events = "sim://server-events"});
    EXPECT_TRUE(bound.has_value());
    return made;
  }
  Result<FileInfo> stat(Node& from, const std::string& path, CallOptions options = {}) {
    Stat ask{path};
    return world_.run(from.endpoint.call(kServer, ask, options));
  }

  SimExecutor world_;
  SimNetwork network_{world_, 1};
};

// ---- outcomes

TEST_F(EndpointTest, ACallIsAnswered) {
  auto serving = server();
  auto client = node("client");
  RequestId request{ClientId::random(client->random), 9};
  Result<FileInfo> info = stat(*client, "/a", {.deadline = 2s, .request = request});
  ASSERT_TRUE(info.has_value()) << info.error().text();
  EXPECT_EQ(info->path, "/a");
  ASSERT_EQ(serving->service.callers.size(), 1u);
  const Caller& caller = serving->service.callers[0];
  EXPECT_EQ(caller.role, kClient);
  EXPECT_EQ(caller.request, request);
  EXPECT_FALSE(caller.peer.dialled());
  EXPECT_GT(caller.deadline, world_.now() + 1900ms);
  EXPECT_EQ(client->endpoint.counters().calls, 1u);
  EXPECT_EQ(serving->endpoint.counters().served, 1u);
}

TEST_F(EndpointTest, TheServersErrorArrivesWithItsReasons) {
  auto serving = server();
  auto client = node("client");
  Result<FileInfo> info = stat(*client, "/error");
  ASSERT_FALSE(info.has_value());
  EXPECT_EQ(info.error().code, Code::not_found);
  EXPECT_EQ(info.error().message, "no file /error");
  ASSERT_EQ(info.error().why.size(), 1u);
  EXPECT_EQ(info.error().why[0], (Reason{"cs1", "timeout"}));
}

TEST_F(EndpointTest, EveryAnswerOfAShadowSaysHowFarItIsBehind) {
  auto serving = server({.role = kShadow, .program = "shadow"});
  auto client = node("client");
  auto behind = std::make_shared<std::int64_t>(-2);
  CallOptions options{.behind_ms = behind};
  ASSERT_TRUE(stat(*client, "/a", options));
  EXPECT_EQ(*behind, -1) << "the server is no shadow";
  std::int64_t now = 0;
  serving->endpoint.set_behind([&now] { return now; });
  ASSERT_TRUE(stat(*client, "/a", options));
  EXPECT_EQ(*behind, 0);
  now = 120;
  ASSERT_FALSE(stat(*client, "/error", options));
  EXPECT_EQ(*behind, 120) << "an error too";
}

TEST_F(EndpointTest, AShadowMaySendNothingThatAMasterOrAClientMay) {
  auto serving = server();
  auto shadow = node("shadow", {.role = kShadow, .program = "shadow"});
  EXPECT_EQ(stat(*shadow, "/a").error().code, Code::not_allowed);
  Configure order;
  EXPECT_EQ(world_.run(shadow->endpoint.call(kServer, order)).error().code, Code::not_allowed);
  Hello hello{"shadow"};
  EXPECT_TRUE(world_.run(shadow->endpoint.call(kServer, hello)));
}

TEST_F(EndpointTest, AnErrorsTextIsCutToOneKibibyteBetweenCharacters) {
  auto serving = server();
  auto client = node("client");
  Result<FileInfo> info = stat(*client, "/verbose");
  ASSERT_FALSE(info.has_value());
  EXPECT_EQ(info.error().code, Code::conflict);
  EXPECT_EQ(info.error().message, std::string(1023, 'x'));
}

TEST_F(EndpointTest, AnAddressWithoutListenerIsUnreachable) {
  auto client = node("client");
  Result<FileInfo> info = stat(*client, "/a");
  ASSERT_FALSE(info.has_value());
  EXPECT_EQ(info.error().code, Code::unreachable);
  EXPECT_EQ(info.error().outcome(), Outcome::did_not_happen);
  EXPECT_NE(info.error().message.find("sim://server"), std::string::npos);
  EXPECT_EQ(client->losses, std::vector<Peer>{kServer});
}

TEST_F(EndpointTest, AServerThatIsStillStartingMayBeAskedAgain) {
  NodeExecutor executor(world_);
  Random random(6);
  SimBus bus(network_, executor, "server");
  Endpoint starting(executor, random, bus, {.role = kMaster, .program = "gfs-master"});
  ASSERT_TRUE(bus.listen({kServer.address, {}, {}}));
  auto client = node("client");
  Result<FileInfo> info = stat(*client, "/a");
  ASSERT_FALSE(info.has_value());
  EXPECT_EQ(info.error().code, Code::unavailable);
}

TEST_F(EndpointTest, AServerThatDiesWithTheRequestIsALostLink) {
  auto serving = server();
  auto client = node("client");
  std::optional<Result<FileInfo>> first, second;
  TaskGroup group;
  Stat ask{"/slow"};
  group.spawn(client->endpoint.call(kServer, ask), [&](Result<FileInfo> result) { first = std::move(result); });
  group.spawn(client->endpoint.call(kServer, ask), [&](Result<FileInfo> result) { second = std::move(result); });
  world_.run_for(10ms);
  serving.reset();
  world_.run_for(100ms);
  ASSERT_TRUE(first.has_value() && second.has_value());
  EXPECT_EQ(first->error().code, Code::lost_link);
  EXPECT_EQ(second->error().code, Code::lost_link);
  EXPECT_EQ(first->error().outcome(), Outcome::may_have_happened);
  EXPECT_EQ(client->losses, std::vector<Peer>{kServer}) << "called once, after the calls";
}

TEST_F(EndpointTest, NoAnswerInTimeIsADeadlineAndTheHandlerIsCancelled) {
  auto serving = server();
  auto client = node("client");
  Result<FileInfo> info = stat(*client, "/slow", {.deadline = 500ms});
  ASSERT_FALSE(info.has_value());
  EXPECT_EQ(info.error().code, Code::deadline);
  EXPECT_EQ(info.error().outcome(), Outcome::may_have_happened);
  EXPECT_EQ(client->endpoint.counters().deadlines, 1u);
  world_.run_for(10s);
  EXPECT_EQ(serving->service.slow_begun, 1);
  EXPECT_EQ(serving->service.slow_ended, 1);
  EXPECT_EQ(serving->service.slow_finished, 0);
  EXPECT_EQ(client->endpoint.counters().late_replies, 0u);
}

// 1 MiB takes ten seconds over this connection, and the second answer waits for the first.
TEST_F(EndpointTest, ACallLastsWhileItsAnswerOrThoseBeforeItCome) {
  auto serving = server();
  auto client = node("client");
  serving->service.stored = Bytes::of(std::string(1 << 20, 'x'));
  network_.set_rate("client", 100'000);
  std::vector<Result<ReadChunk::Reply>> got;
  TaskGroup group;
  const CallOptions patient{.deadline = 5s, .longest = 1min};
  for (int i = 0; i < 2; ++i) {
    ReadChunk ask{{1}, {1}, 0, 1 << 20};
    group.spawn(client->endpoint.call(kServer, std::move(ask), patient),
                [&](Result<ReadChunk::Reply> reply) { got.push_back(std::move(reply)); });
  }
  ASSERT_TRUE(world_.run_until([&] { return got.size() == 2; }, 25s));
  for (const Result<ReadChunk::Reply>& reply : got) {
    ASSERT_TRUE(reply.has_value()) << reply.error().text();
    EXPECT_EQ(reply->payload.size(), 1u << 20);
  }
  ReadChunk ask{{1}, {1}, 0, 1 << 20};
  Result<ReadChunk::Reply> hurried =
      world_.run(client->endpoint.call(kServer, std::move(ask), CallOptions{.deadline = 5s, .longest = 5s}));
  ASSERT_FALSE(hurried.has_value());
  EXPECT_EQ(hurried.error().code, Code::deadline);
}

TEST_F(EndpointTest, ARequestThatItsDeadlineEndsCountsAsFailed) {
  auto serving = server();
  auto client = node("client");
  EXPECT_FALSE(world_.run(client->endpoint.call(kServer, Stat{"/stuck"}, CallOptions{2s})));
  world_.run_for(1s);
  const Latencies& failed = serving->endpoint.served().at("master.stat").failed;
  EXPECT_EQ(failed.count(), 1u);
  EXPECT_EQ(failed.sum(), 2s);
}

TEST_F(EndpointTest, ASilentOrOvertakenCallEndsAtItsDeadline) {
  auto serving = server();
  auto client = node("client");
  serving->service.stored = Bytes::of(std::string(100'000, 'x'));
  network_.set_rate("client", 100'000);
  const CallOptions patient{.deadline = 5s, .longest = 10min};
  for (const bool busy : {false, true}) {
    Instant begun = world_.now();
    std::optional<Result<FileInfo>> stuck;
    TaskGroup group;
    Stat ask{"/stuck"};
    group.spawn(client->endpoint.call(kServer, ask, patient),
                [&](Result<FileInfo> reply) { stuck = std::move(reply); });
    while (!stuck && world_.now() < begun + 1min) {
      ReadChunk read{{1}, {1}, 0, 100'000};
      if (busy) EXPECT_TRUE(world_.run(client->endpoint.call(kServer, std::move(read), patient)).has_value());
      if (!busy) world_.run_for(1s);
    }
    ASSERT_TRUE(stuck.has_value());
    EXPECT_EQ(stuck->error().code, Code::deadline);
    EXPECT_LE(world_.now() - begun, 7s) << "the server answers later calls: it is not the connection that is slow";
  }
}

TEST_F(EndpointTest, AnswersThatNobodyWaitsForAreNotSent) {
  auto serving = server();
  auto client = node("client");
  serving->service.stored = Bytes::of(std::string(1 << 20, 'x'));
  network_.set_rate("client", 1 << 20);
  const CallOptions patient{.deadline = 5s, .longest = 1min};
  auto group = std::make_unique<TaskGroup>();
  for (int i = 0; i < 10; ++i) {
    ReadChunk ask{{1}, {1}, 0, 1 << 20};
    group->spawn(client->endpoint.call(kServer, std::move(ask), patient));
  }
  world_.run_for(500ms);
  group.reset();
  client->endpoint.let_go(kServer.address);
  const Instant begun = world_.now();
  ReadChunk ask{{1}, {1}, 0, 1 << 20};
  EXPECT_TRUE(world_.run(client->endpoint.call(kServer, std::move(ask), patient)).has_value());
  EXPECT_LT(world_.now() - begun, 3s) << "only the answer that was under way came before it";
  EXPECT_EQ(serving->endpoint.counters().withdrawn, 9u);
  EXPECT_EQ(serving->endpoint.counters().refused, 0u);
}

TEST_F(EndpointTest, ALateReplyIsDroppedAndCounted) {
  auto serving = server();
  auto client = node("client");
  network_.set_faults({.delay_min = 40ms, .delay_max = 41ms, .slow = 0});
  Result<FileInfo> info = stat(*client, "/a", {.deadline = 50ms});
  ASSERT_FALSE(info.has_value());
  EXPECT_EQ(info.error().code, Code::deadline);
  world_.run_for(1s);
  EXPECT_EQ(serving->endpoint.counters().served, 1u);
  EXPECT_EQ(client->endpoint.counters().late_replies, 1u);
}

TEST_F(EndpointTest, ARepeatedRequestRunsTwiceAndIsAnsweredOnce) {
  auto serving = server();
  auto client = node("client");
  network_.set_faults({.repeat = 1.0});
  Result<FileInfo> info = stat(*client, "/a");
  EXPECT_TRUE(info.has_value());
  world_.run_for(1s);
  EXPECT_EQ(serving->endpoint.counters().served, 2u);
  EXPECT_EQ(client->endpoint.counters().late_replies, 3u);
}

TEST_F(EndpointTest, WithoutTimeNothingIsSent) {
  auto serving = server();
  auto client = node("client");
  Result<FileInfo> info = stat(*client, "/a", {.deadline = 0s});
  ASSERT_FALSE(info.has_value());
  EXPECT_EQ(info.error().code, Code::expired);
  EXPECT_EQ(client->bus.counters().sent, 0u);
  EXPECT_TRUE(stat(*client, "/a", {.deadline = Duration::max()}).has_value()) << "however long";
}

TEST_F(EndpointTest, AReplyTooLargeToSendEndsTheCallAtOnce) {
  auto serving = server({.role = kMaster}, {.frame_max = 2000});
  auto client = node("client");
  Result<FileInfo> info = stat(*client, "/huge");
  ASSERT_FALSE(info.has_value());
  EXPECT_EQ(info.error().code, Code::internal);
  EXPECT_EQ(info.error().outcome(), Outcome::may_have_happened);
}

// ---- payloads, orders, casts, pushes, events

TEST_F(EndpointTest, PayloadsTravelBothWaysUncopied) {
  auto serving = server({.role = kChunkserver});
  auto client = node("client");
  auto peer = node("peer", {.role = kChunkserver});
  Bytes payload = Bytes::of(std::string(100000, 'p'));
  ApplyWrite write;
  write.payload = payload;
  Result<ApplyWrite::Reply> applied = world_.run(peer->endpoint.call(kServer, write));
  ASSERT_TRUE(applied.has_value()) << applied.error().text();
  EXPECT_EQ(applied->length, 100000u);
  ReadChunk read;
  Result<ReadChunk::Reply> got = world_.run(client->endpoint.call(kServer, read));
  ASSERT_TRUE(got.has_value());
  EXPECT_EQ(got->payload.size(), 100000u);
  EXPECT_EQ(got->payload.data(), payload.data());
}

TEST_F(EndpointTest, OrdersUseTheConnectionThatTheServerDialled) {
  auto master = server();
  auto chunkserver = node("chunkserver", {.role = kClient});
  ASSERT_TRUE(stat(*chunkserver, "/a").has_value());
  Configure order;
  order.version = Version{7};
  Result<Configure::Reply> done = world_.run(master->endpoint.call(master->service.callers[0].peer, order));
  ASSERT_TRUE(done.has_value()) << done.error().text();
  EXPECT_EQ(done->length, 7u);
  EXPECT_EQ(chunkserver->service.callers.at(0).peer, kServer);
  EXPECT_EQ(chunkserver->service.callers.at(0).role, kMaster);
  chunkserver.reset();
  Result<Configure::Reply> gone = world_.run(master->endpoint.call(master->service.callers[0].peer, order));
  ASSERT_FALSE(gone.has_value());
  EXPECT_EQ(gone.error().code, Code::unreachable);
}

TEST_F(EndpointTest, CastsAreServedAndNotAnswered) {
  auto serving = server();
  auto client = node("client");
  for (const char* path : {"/a", "/error"}) {
    Stat ask{path};
    EXPECT_TRUE(client->endpoint.cast(kServer, ask).has_value());
  }
  world_.run_for(1s);
  EXPECT_EQ(serving->endpoint.counters().served, 2u);
  EXPECT_EQ(serving->bus.counters().sent, 0u);
}

TEST_F(EndpointTest, PushesArriveInOrderWithTheirPayload) {
  auto serving = server();
  auto client = node("client");
  for (std::uint64_t i = 0; i < 10; ++i) {
    PushFragment fragment;
    fragment.offset = i;
    fragment.payload = Bytes::of(std::to_string(i));
    EXPECT_TRUE(client->endpoint.push("sim://server-data", fragment).has_value());
  }
  world_.run_for(1s);
  ASSERT_EQ(serving->service.fragments.size(), 10u);
  for (std::uint64_t i = 0; i < 10; ++i) {
    EXPECT_EQ(serving->service.fragments[i].offset, i);
    EXPECT_EQ(serving->service.fragments[i].payload.str(), std::to_string(i));
  }
}

TEST_F(EndpointTest, EventsReachSubscribersOfTheirPrefix) {
  auto serving = server();
  auto client = node("client");
  std::vector<std::string> heard;
  std::function<void(const Address&, const std::string&, Stat)> handler = [&](const Address& from,
                                                                              const std::string& topic, Stat message) {
    heard.push_back(from + " " + topic + " " + message.path);
  };
  EXPECT_TRUE(client->endpoint.subscribe<Stat>("sim://server-events", "files/", handler).has_value());
  EXPECT_TRUE(serving->endpoint.publish("files/a", Stat{"/a"}).has_value());
  EXPECT_TRUE(serving->endpoint.publish("servers/a", Stat{"/b"}).has_value());
  EXPECT_TRUE(serving->endpoint.publish("files/c", Hello{"another kind"}).has_value());
  world_.run_for(1s);
  EXPECT_EQ(heard, std::vector<std::string>{"sim://server-events files/a /a"});
  EXPECT_EQ(client->endpoint.counters().refused, 0u);
}

// ---- refused messages

struct Refusal {
  const char* name;
  Code code;
  Envelope envelope;
  Bytes body;
};

Envelope asking(ClusterId of, std::string kind, Role role = kClient) {
  Envelope envelope;
  envelope.cluster = of;
  envelope.kind = std::move(kind);
  envelope.role = role;
  envelope.deadline_ms = 1000;
  return envelope;
}

TEST_F(EndpointTest, RefusedRequestsAreAnsweredAndCounted) {
  std::vector<Refusal> refusals = {
      {"unknown kind", Code::unknown_kind, asking(cluster(1), "master.dance"), {}},
      {"an endless kind", Code::unknown_kind, asking(cluster(1), std::string(3000, 'k')), {}},
      {"another cluster", Code::wrong_cluster, asking(cluster(2), "master.stat"), {}},
      {"another cluster, even to say hello", Code::wrong_cluster, asking(cluster(2), "hello"), {}},
      {"no cluster, and not hello", Code::wrong_cluster, asking({}, "master.stat"), {}},
      {"a role that may not", Code::not_allowed, asking(cluster(1), "server.configure", kClient), {}},
      {"no role", Code::not_allowed, asking(cluster(1), "master.stat", Role{}), {}},
      {"every role at once", Code::not_allowed, asking(cluster(1), "master.stat", Role(31)), {}},
      {"a body that does not decode", Code::malformed, asking(cluster(1), "master.stat"), Bytes::of("\xc1")},
      {"another protocol", Code::unreachable, asking(cluster(1), "master.stat"), {}},
      {"a deadline that has passed", Code::expired, asking(cluster(1), "master.stat"), {}},
  };
  refusals[9].envelope.v = kProtocolVersion + 1;
  refusals[10].envelope.deadline_ms = 0;
  auto serving = server();
  RawPeer raw_peer(world_, network_);
  std::uint64_t refused = 0;
  for (Refusal& each : refusals) {
    SCOPED_TRACE(each.name);
    Bytes body = each.body.empty() ? encode(Stat{"/a"}) : each.body;
    each.envelope.id = ++refused;
    raw_peer.send(kServer, each.envelope, body);
    world_.run_for(1s);
    ASSERT_EQ(raw_peer.received.size(), refused);
    EXPECT_EQ(raw_peer.received.back().code, static_cast<std::uint16_t>(each.code));
    EXPECT_EQ(raw_peer.received.back().id, refused);
    EXPECT_EQ(raw_peer.received.back().type, MessageType::reply);
    EXPECT_FALSE(raw_peer.received.back().text.empty());
    EXPECT_EQ(serving->endpoint.counters().refused, refused);
  }
  EXPECT_EQ(serving->endpoint.counters().served, 0u);
  // Casts are counted and not answered. (A cast has no deadline.)
  for (std::size_t i = 0; i + 1 < refusals.size(); ++i) {
    SCOPED_TRACE(refusals[i].name);
    refusals[i].envelope.type = MessageType::cast;
    raw_peer.send(kServer, refusals[i].envelope, refusals[i].body.empty() ? encode(Stat{"/a"}) : refusals[i].body);
  }
  world_.run_for(1s);
  EXPECT_EQ(serving->endpoint.counters().refused, 2 * refused - 1);
  EXPECT_EQ(raw_peer.received.size(), refused);
  EXPECT_TRUE(stat(*node("client"), "/a").has_value());
}

TEST_F(EndpointTest, AMessageForAnotherServerIsRefusedAndNotServed) {
  auto serving = server({.role = kChunkserver, .program = "server 1"});
  auto client = node("client");
  const ServerId self = ServerId::random(client->random), other = ServerId::random(client->random);
  EXPECT_TRUE(stat(*client, "/a", {.receiver = other})) << "a node that is no chunkserver has no id";
  serving->endpoint.set_self(self);
  const auto served = serving->endpoint.counters().served;
  Result<FileInfo> refused = stat(*client, "/a", {.receiver = other});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::unreachable);
  EXPECT_EQ(refused.error().outcome(), Outcome::did_not_happen);
  EXPECT_NE(refused.error().message.find(other.text()), std::string::npos) << refused.error().message;
  EXPECT_NE(refused.error().message.find(self.text()), std::string::npos) << refused.error().message;
  Stat cast{"/a"};
  EXPECT_TRUE(client->endpoint.cast(kServer, cast, other));
  PushFragment fragment;
  fragment.payload = Bytes::of("x");
  EXPECT_TRUE(client->endpoint.push("sim://server-data", fragment, other));
  world_.run_for(1s);
  EXPECT_EQ(serving->endpoint.counters().served, served);
  EXPECT_TRUE(serving->service.fragments.empty());
  EXPECT_EQ(serving->endpoint.counters().refused, 3u);
  EXPECT_TRUE(stat(*client, "/a", {.receiver = self}));
  EXPECT_TRUE(stat(*client, "/a")) << "older peers name nobody";
}

TEST_F(EndpointTest, HelloIsAnsweredWithoutACluster) {
  auto serving = server();
  auto client = node("client");
  client->endpoint.set_cluster({});
  Hello ask{"a new client"};
  Result<Hello::Reply> hello = world_.run(client->endpoint.call(kServer, ask));
  ASSERT_TRUE(hello.has_value()) << hello.error().text();
  EXPECT_EQ(hello->cluster, cluster(1));
  serving->endpoint.set_cluster({});
  EXPECT_TRUE(stat(*client, "/a").has_value()) << "neither has one yet";
}

TEST_F(EndpointTest, InvalidFramesAreDroppedAndCounted) {
  auto serving = server();
  RawPeer raw_peer(world_, network_);
  Envelope data = asking(cluster(1), "chunk.push");
  data.type = MessageType::data;
  Envelope unknown_saying = asking(cluster(1), "master.stat");
  unknown_saying.type = static_cast<MessageType>(77);
  const std::vector<Bytes> envelopes = {Bytes(), Bytes::of("garbage"), Bytes::of("\xdd\x0f\xff\xff\xff"), encode(data),
                                        encode(unknown_saying)};
  for (const Bytes& envelope : envelopes) {
    EXPECT_TRUE(raw_peer.bus.send(kServer, Frames{envelope, encode(Stat{"/a"}), {}}).has_value());
    EXPECT_TRUE(raw_peer.bus.push("sim://server-data", Frames{envelope, Bytes::of("garbage"), {}}).has_value());
  }
  world_.run_for(1s);
  EXPECT_EQ(serving->endpoint.counters().refused, 2 * envelopes.size());
  EXPECT_TRUE(raw_peer.received.empty());
  EXPECT_TRUE(serving->service.fragments.empty());
  EXPECT_TRUE(stat(*node("client"), "/a").has_value());
}

TEST_F(EndpointTest, OnlyThePeerThatWasAskedCanAnswer) {
  RawPeer asked(world_, network_);
  RawPeer other(world_, network_);
  ASSERT_TRUE(asked.bus.listen({.control = "sim://server"}).has_value());
  ASSERT_TRUE(other.bus.listen({.control = "sim://other"}).has_value());
  auto client = node("client");
  std::optional<Result<FileInfo>> result;
  TaskGroup group;
  Stat ask{"/a"};
  group.spawn(client->endpoint.call(kServer, ask), [&](Result<FileInfo> got) { result = std::move(got); });
  EXPECT_TRUE(client->endpoint.cast(Peer::at("sim://other"), ask).has_value());
  world_.run_for(10ms);
  Envelope reply = asking(cluster(1), "", kMaster);
  reply.type = MessageType::reply;
  reply.id = asked.received.at(0).id;
  other.send(other.peers.at(0), reply, encode(FileInfo{"/lie"}));
  world_.run_for(10ms);
  EXPECT_FALSE(result.has_value());
  EXPECT_EQ(client->endpoint.counters().refused, 1u);
  asked.send(asked.peers.at(0), reply, encode(FileInfo{"/truth"}));
  world_.run_for(10ms);
  ASSERT_TRUE(result.has_value() && result->has_value());
  EXPECT_EQ((*result)->path, "/truth");
}

TEST_F(EndpointTest, AReplyThatDoesNotDecodeOrIsOfAnotherProtocolFailsTheCall) {
  struct Case {
    std::uint32_t protocol;
    Bytes body;
    Code code;
  };
  for (const Case& each :
       {Case{kProtocolVersion, Bytes::of("\xc1"), Code::malformed}, Case{1, encode(FileInfo{}), Code::unreachable}}) {
    RawPeer asked(world_, network_);
    ASSERT_TRUE(asked.bus.listen({.control = "sim://server"}).has_value());
    auto client = node("client");
    std::optional<Result<FileInfo>> result;
    TaskGroup group;
    Stat ask{"/a"};
    group.spawn(client->endpoint.call(kServer, ask), [&](Result<FileInfo> got) { result = std::move(got); });
    world_.run_for(10ms);
    Envelope reply = asking(cluster(1), "", kMaster);
    reply.v = each.protocol;
    reply.type = MessageType::reply;
    reply.id = asked.received.at(0).id;
    asked.send(asked.peers.at(0), reply, each.body);
    world_.run_for(10ms);
    ASSERT_TRUE(result.has_value());
    EXPECT_EQ(result->error().code, each.code);
  }
}

// ---- limits, cancellation, stopping

TEST_F(EndpointTest, CallsInFlightAndRunningHandlersAreLimited) {
  auto serving = server({.role = kMaster, .handlers_max = 2});
  auto client = node("client", {.calls_max = 3});
  std::vector<Code> codes;
  TaskGroup group;
  for (int i = 0; i < 4; ++i) {
    Stat ask{"/slow"};
    group.spawn(client->endpoint.call(kServer, ask),
                [&](Result<FileInfo> got) { codes.push_back(got ? Code::ok : got.error().code); });
  }
  EXPECT_EQ(codes, std::vector<Code>{Code::overloaded}) << "the fourth at once";
  world_.run_for(100ms);
  EXPECT_EQ(codes, (std::vector<Code>{Code::overloaded, Code::overloaded})) << "the third by the server";
  world_.run_for(2s);
  EXPECT_EQ(codes, (std::vector<Code>{Code::overloaded, Code::overloaded, Code::ok, Code::ok}));
  EXPECT_TRUE(stat(*client, "/a").has_value()) << "there is room again";
}

std::shared_ptr<const Identity> client_key(std::uint8_t number) {
  Identity one{{}, "key", kClient, {}};
  one.key.bytes[0] = number;
  return std::make_shared<const Identity>(std::move(one));
}

TEST_F(EndpointTest, OneKeyLeavesRoomForOthers) {
  auto serving = server({.role = kMaster, .handlers_max = 4});
  std::vector<Code> codes;
  auto greedy = node("greedy"), modest = node("modest");
  greedy->bus.use_key(client_key(1));
  modest->bus.use_key(client_key(2));
  TaskGroup group;
  for (int i = 0; i < 3; ++i) {
    group.spawn(greedy->endpoint.call(kServer, Stat{"/slow"}),
                [&](Result<FileInfo> got) { codes.push_back(got ? Code::ok : got.error().code); });
  }
  world_.run_for(100ms);
  EXPECT_EQ(codes, std::vector<Code>{Code::overloaded}) << "half of them are enough for one";
  EXPECT_TRUE(stat(*modest, "/a").has_value());
  world_.run_for(2s);
  EXPECT_TRUE(stat(*greedy, "/a").has_value()) << "there is room again";
}

TEST_F(EndpointTest, OneKeyHasOnlySoManyBytesOfRequests) {
  auto serving = server({.role = kMaster, .asked_max = 1000});
  auto greedy = node("greedy"), modest = node("modest");
  greedy->bus.use_key(client_key(1));
  modest->bus.use_key(client_key(2));
  std::vector<Code> codes;
  TaskGroup group;
  for (int i = 0; i < 20; ++i) {
    group.spawn(greedy->endpoint.call(kServer, Stat{"/slow"}),
                [&](Result<FileInfo> got) { codes.push_back(got ? Code::ok : got.error().code); });
  }
  world_.run_for(100ms);
  EXPECT_GT(codes.size(), 5u);
  EXPECT_LT(codes.size(), 20u);
  EXPECT_EQ(std::ranges::count(codes, Code::overloaded), std::ssize(codes));
  EXPECT_TRUE(stat(*modest, "/a").has_value());
  world_.run_for(2s);
  EXPECT_EQ(codes.size(), 20u);
  EXPECT_TRUE(stat(*greedy, "/a").has_value()) << "there is room again";
}

TEST_F(EndpointTest, ACallEndsWithItsTask) {
  auto serving = server();
  auto client = node("client", {.calls_max = 1});
  {
    TaskGroup group;
    Stat ask{"/slow"};
    group.spawn(client->endpoint.call(kServer, ask), [](Result<FileInfo>) { FAIL() << "it was given up"; });
    world_.run_for(10ms);
  }
  world_.run_for(2s);  // the answer still arrives
  EXPECT_EQ(serving->service.slow_finished, 1);
  EXPECT_TRUE(stat(*client, "/a").has_value());
}

TEST_F(EndpointTest, AStoppedEndpointCancelsHandlersAndIgnoresMessages) {
  auto serving = server();
  auto client = node("client");
  bool told = false;
  TaskGroup group;
  Stat ask{"/slow"};
  group.spawn(client->endpoint.call(kServer, ask), [&](Result<FileInfo>) { told = true; });
  world_.run_for(10ms);
  serving->endpoint.stop();
  EXPECT_EQ(serving->service.slow_ended, 1);
  client->endpoint.stop();
  world_.run_for(10s);
  EXPECT_FALSE(told);
  Result<FileInfo> after = stat(*client, "/a");
  ASSERT_FALSE(after.has_value());
  EXPECT_EQ(after.error().code, Code::shutting_down);
  RawPeer raw_peer(world_, network_);
  raw_peer.send(kServer, asking(cluster(1), "master.stat"));
  world_.run_for(1s);
  EXPECT_EQ(serving->endpoint.counters().served, 1u);
  EXPECT_TRUE(raw_peer.received.empty());
}

// The executor of a real node outlives its endpoint: no timer may call a destroyed one.
TEST_F(EndpointTest, ADestroyedEndpointLeavesNoTimers) {
  SimBus bus(network_, world_, "server");
  Random random(1);
  auto endpoint = std::make_unique<Endpoint>(world_, random, bus, Endpoint::Options{.role = kMaster});
  endpoint->set_cluster(cluster(1));
  auto service = std::make_unique<Service>(*endpoint);
  endpoint->serve<&Service::stat>(*service);
  ASSERT_TRUE(bus.listen({.control = "sim://server"}).has_value());
  auto client = node("client");
  TaskGroup group;
  Stat slow{"/slow"};
  group.spawn(client->endpoint.call(kServer, slow));
  group.spawn(endpoint->call(Peer::at("sim://nobody"), slow));
  world_.run_for(1ms);
  EXPECT_EQ(service->slow_begun, 1);
  endpoint->stop();
  service.reset();
  endpoint.reset();
  world_.run_for(1min);
  EXPECT_EQ(client->endpoint.counters().deadlines, 1u);
}

}  // namespace
}  // namespace gfs::bus
