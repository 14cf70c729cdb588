// ZmqDialler: leads one connection from the name of a host to the address that takes it.
//
//   tcp://pi1.lan:7500 ──► HostCache ──► tcp://192.168.1.7:7500 ──► tcp://[fd00::7]:7500 ──► given up, with the reason
//
// ZeroMQ would ask for names on its I/O thread, which carries every connection of the process. So it gets numbers only,
// one at a time. All of them share the two seconds that a peer has to answer. A handshake gets more time for as long as
// the peer takes part in it.
//
// Owned by ZmqLink; the loop's thread.
#pragma once

#include <memory>
#include <string>

#include "bus/bus.h"
#include "bus/names/host_cache.h"
#include "bus/zmq/tcp/connect_check.h"

namespace gfs::bus {

class ZmqDialler {
 public:
  class Owner {
   public:
    // Begins to connect. An earlier attempt is over.
    virtual Result<> connect_to(const Address& address) = 0;
    // No address takes the connection. Never called inside start().
    virtual void on_not_dialled(LinkLoss why) = 0;
    // Whether the peer has sent bytes since the last call, and the handshake is still within its limit.
    virtual bool handshake_moves() = 0;

   protected:
    ~Owner() = default;
  };

  // `address`: tcp or ipc.
  ZmqDialler(EventLoop& loop, HostCache& hosts, Owner& owner, const Address& address);

  Result<> start();
  void stop();

  // The owner tells how the attempt goes: the transport is connected; the handshake succeeded; the attempt failed, and
  // its sockets are closed. `why` has no reason if ZeroMQ does not say.
  void reached();
  bool is_reached() const { return reached_; }
  void succeeded();
  void failed(LinkLoss why = {});

 private:
  Result<> next();
  void give_up(LinkLoss why);
  void on_found(const Result<HostNumbers>& numbers);
  void on_time();
  void set_timer(Duration wait);

  // Set once.
  EventLoop& loop_;
  HostCache& hosts_;
  Owner& owner_;
  const Address address_;
  const std::string host_;  // empty: the address has no name

  // State.
  HostNumbers numbers_;  // not tried yet
  std::string number_;   // being tried
  LinkLoss why_;         // the earlier ones failed
  bool reached_ = false;
  Instant until_;
  TimerId timer_ = 0;
  ConnectCheck check_;
  std::shared_ptr<bool> asking_;  // null: no answer of the name service is wanted
};

}  // namespace gfs::bus
