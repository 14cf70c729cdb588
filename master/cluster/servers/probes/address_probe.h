// AddressProbe: whether a server answers at the address that it advertises, seen from other machines.
//
// A server may not notice that its address is wrong: 127.0.0.1 works only locally, and another machine may have taken
// over the address. Other servers and the master therefore connect to it, and check the server id in the reply.
//
// The number of concurrent probes is limited, in case many servers start at the same time.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/runtime/task_group.h"
#include "bus/endpoint.h"
#include "master/cluster/servers/server_table.h"

namespace gfs::master {

class AddressProbe {
 public:
  struct Subject {
    ServerId server;
    bus::Address address;
  };
  static constexpr Duration kTime = 1s;
  static constexpr std::uint64_t kAtOnce = 32;
  static constexpr std::size_t kMembers = 3;  // the most servers that probe one address

  AddressProbe(ServerTable& servers, bus::Endpoint& endpoint) : servers_(servers), endpoint_(endpoint) {}

  // Checks a joining server. Another server must reach it, or the master if there is no other server.
  //   unreachable: with address and reason
  Task<> may_join(Subject subject);
  // Checks a registered server. It is enough that another server reaches it, or a master on another machine.
  //   unreachable: no node reaches it
  //   unavailable: the probes were inconclusive
  Task<> still_there(Subject subject, Duration time);

 private:
  struct Views {
    bool alone = false;  // there is no other server to ask
    bool by_server = false, by_master = false;
    std::optional<Error> denied;  // the answer of a server that cannot reach it
    std::size_t denials = 0;      // the number of such servers
    Error master_error;           // the error of the master's own probe
  };

  // Asks one server first, which nearly always succeeds. Otherwise, further servers and the master probe concurrently.
  Task<Views> probe_all(Subject subject, Duration time);
  std::vector<ServerId> choose_probers(const Subject& subject);
  Task<> from_server(ServerId prober, Subject subject, Duration time);
  Task<> from_here(Subject subject);
  static Result<> is_subject(const Subject& subject, ServerId answered);

  ServerTable& servers_;
  bus::Endpoint& endpoint_;
  Semaphore dials_{kAtOnce};
};

}  // namespace gfs::master
