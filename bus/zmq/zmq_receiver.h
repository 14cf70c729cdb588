// ZmqReceiver: a listening socket or a subscription. It passes each message to its owner.
//
// Owned by ZmqBus; the loop's thread.
#pragma once

#include <functional>
#include <memory>

#include "bus/zmq/zmq_poller.h"
#include "bus/zmq/zmq_socket.h"

namespace gfs::bus {

class ZmqReceiver final : public ZmqPoller::Source {
 public:
  using Take = std::function<void(const Parts&)>;

  ZmqReceiver(ZmqPoller& poller, Take take) : poller_(poller), take_(std::move(take)), socket_(poller.loop()) {}
  ~ZmqReceiver() override { close(); }

  Result<> open(zmq::socket_type type, const SocketOptions& options);
  // For an ipc address it also removes the socket file of a dead process. in_use: a process answers there, or the file
  // is no socket. A socket that this process has just closed gets 0.1 s to disappear.
  Result<Address> listen(const Address& address);
  void close();

  // After each call on it, call touched().
  ZmqSocket& socket() { return socket_; }
  void touched() { poller_.touched(*this); }

  bool handle(std::size_t budget) override;

 private:
  ZmqPoller& poller_;
  Take take_;
  ZmqSocket socket_;
  Address inproc_;  // the inproc name that is bound, if any
};

// Whether the file is a Unix socket on which no process listens.
bool is_dead_socket(const std::string& path);

}  // namespace gfs::bus
