// ServerProbe: the master dials a chunkserver to see whether its process lives.
//
// The master notices missing heartbeats only after three seconds; a refused connection shows at once that the process
// is gone. Any answer, an error too, shows that it lives. Tasks that ask about the same server share one attempt.
//
// A firewall can refuse connections too. Once heartbeats have outlasted a refusal, further refusals prove nothing until
// a connection succeeds again.
//
// Owned by Master; lives on its loop.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "base/runtime/single_flight.h"
#include "bus/endpoint.h"
#include "master/cluster/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

class ServerProbe {
 public:
  static constexpr Duration kTime = 250ms;
  static constexpr Duration kTimeAnew = 1s;
  enum class Answer : std::uint8_t { alive, refused, silent };

  ServerProbe(const MasterState& state, ServerTable& servers, bus::Endpoint& endpoint)
      : state_(state), servers_(servers), endpoint_(endpoint) {}

  // refused: the server table counts the server as dead until the master hears it again.
  Task<Answer> look(ServerId server);
  // The same, over a new connection, as the old one may be stuck; waits longer.
  Task<Answer> look_anew(ServerId server);
  // Others report that the server is gone. One that is overdue anyway is not dialled.
  Task<> look_unless_overdue(ServerId server);

 private:
  Task<Answer> share(ServerId server, Duration time, bool anew);
  Task<Answer> dial(ServerId server, Duration time, bool anew);
  // Records a refusal, and returns whether the same process has sent heartbeats well after an earlier one.
  bool is_behind_firewall(ServerId server, const Server& known);

  struct Refusal {
    SessionId session;
    Instant first{};
  };

  const MasterState& state_;
  ServerTable& servers_;
  bus::Endpoint& endpoint_;
  std::map<ServerId, Refusal> refusals_;
  SingleFlight<std::pair<ServerId, bool>, Answer> attempts_;  // by server, and whether the connection is new
};

}  // namespace gfs::master
