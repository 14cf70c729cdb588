// ZmqSocket alone, without a bus.
#include "bus/zmq/zmq_socket.h"

#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "bus/zmq/zmq_receiver.h"
#include "tests/sanitized.h"

namespace gfs::bus {
namespace {

// This must not make ZeroMQ abort the process. Without a linger time, it would do so within a second or two.
TEST(ZmqSocket, ConnectionsMayBreakWhileSocketsCloseWithHalfAMessageSent) {
  EventLoop loop;
  const Bytes part = Bytes::of(std::string(100'000, 'x'));
  const std::array<const Bytes*, 4> message{&part, &part, &part, &part};
  for (int round = 0; round < (kSanitized ? 10 : 50); ++round) {
    std::vector<std::unique_ptr<ZmqSocket>> sockets;
    for (int pair = 0; pair < 20; ++pair) {
      auto server = std::make_unique<ZmqSocket>(loop), client = std::make_unique<ZmqSocket>(loop);
      const SocketOptions options{.frame_max = 1 << 20, .messages_max = 3};
      ASSERT_TRUE(server->open(zmq::socket_type::router, options, [] {}));
      ASSERT_TRUE(client->open(zmq::socket_type::dealer, options, [] {}));
      const Result<Address> address = server->bind("tcp://127.0.0.1:*");
      ASSERT_TRUE(address && client->connect(*address));
      sockets.push_back(std::move(server));
      sockets.push_back(std::move(client));
    }
    const Instant end = loop.now() + 5s;
    for (std::size_t i = 1; i < sockets.size(); i += 2) {
      // ZmqLink sends nothing before the handshake is over.
      ASSERT_EQ(sockets[i]->send({message.data(), 1}), Sent::ok);
      for (Parts parts; !sockets[i - 1]->receive(parts);) ASSERT_LT(loop.now(), end) << "to connect";
      while (sockets[i]->send(message) == Sent::ok) continue;
    }
    // Each round closes at another part of the messages.
    for (int more = 0; more < 200 * (round % 20); ++more) (void)sockets.back()->send(message);
  }
}

TEST(ZmqReceiver, CostlyMessagesDoNotKeepTheLoopFromItsOtherWork) {
  EventLoop loop;
  ZmqPoller poller(loop);
  int taken = 0;
  const auto receiver = std::make_shared<ZmqReceiver>(poller, [&](const Parts&) {
    ++taken;
    for (const Instant end = loop.now() + 10ms; loop.now() < end;) continue;
  });
  ZmqSocket client(loop);
  const SocketOptions options{.frame_max = 100, .messages_max = 10};
  ASSERT_TRUE(receiver->open(zmq::socket_type::router, options) &&
              client.open(zmq::socket_type::dealer, options, [] {}));
  ASSERT_TRUE(client.connect(receiver->listen("inproc://costly").value()));
  const Bytes part = Bytes::of(std::string("x"));
  const std::array<const Bytes*, 1> message{&part};
  for (int i = 0; i < 3; ++i) ASSERT_EQ(client.send(message), Sent::ok);
  EXPECT_TRUE(receiver->handle(10)) << "it must be called again";
  EXPECT_EQ(taken, 1);
}

}  // namespace
}  // namespace gfs::bus
