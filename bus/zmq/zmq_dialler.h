// ZmqDialler: resolves the host of one connection, and tries its addresses until one accepts.
//
//   tcp://pi1.lan:7500 ──► HostCache ──► tcp://192.168.1.7:7500 ──► tcp://[fd00::7]:7500 ──► failure, with the reason
//
// ZeroMQ would resolve names on its I/O thread and block every connection of the process, so it is given only IP
// addresses, one at a time. All attempts share a timeout of two seconds, which is extended while a handshake
// progresses.
//
// Owned by ZmqLink, and used on the loop's thread.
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
    // Starts a connection attempt, which replaces any earlier attempt.
    virtual Result<> connect_to(const Address& address) = 0;
    // Reports that all addresses have failed. Never called inside start().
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

  // The owner reports the progress of an attempt: reached() when the transport is connected, succeeded() after the
  // handshake, and failed() after it has closed the sockets. `why` has no reason if ZeroMQ reports none.
  void reached();
  bool is_reached() const { return reached_; }
  void succeeded();
  void failed(LinkLoss why = {});

 private:
  Result<> next();
  void abandon_attempt(LinkLoss why);
  void on_found(const Result<HostNumbers>& numbers);
  void on_timeout();
  void set_timer(Duration wait);

  // Set once.
  EventLoop& loop_;
  HostCache& hosts_;
  Owner& owner_;
  const Address address_;
  const std::string host_;  // empty if the address contains no host name

  // State.
  HostNumbers untried_ips_;  // not tried yet
  std::string current_ip_;   // being tried
  LinkLoss failure_;         // why the earlier addresses failed
  bool reached_ = false;
  Instant deadline_;
  TimerId timer_ = 0;
  ConnectCheck check_;
  std::shared_ptr<bool> lookup_alive_;  // reset to ignore the result of a pending lookup
};

}  // namespace gfs::bus
