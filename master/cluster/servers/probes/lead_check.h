// LeadCheck: asks the chunkservers whether this master has been superseded.
//
// A master that moves to another machine leaves its old directory behind. If that directory were started again, clients
// with the old address would get acknowledgements for changes that are then lost. A master therefore first asks its
// known servers for the latest log position that they have seen, and whether they follow another master. After one such
// reply it rejects all changes (ServerTable::any_ahead, led_elsewhere), until that server registers here.
//
// The first round ends before this master listens, so any master that a server can reach then is a different master.
// The round waits up to kAnswerTime for the slowest reply, or up to kNobodyTime if no server replies, as after a power
// failure of the whole site. The master then starts anyway, and keeps asking.
//
// Later rounds query the servers that have not registered, and include this master's address, so that a server whose
// master is unreachable can switch to it. If a server follows a master of a later log epoch, changes are rejected.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "bus/endpoint.h"
#include "master/cluster/servers/server_table.h"
#include "master/log/journal/log_store.h"
#include "master/state/state.h"

namespace gfs::master {

class LeadCheck {
 public:
  static constexpr Duration kAnswerTime = 1s, kNobodyTime = 3s, kAgain = 2s, kAgainMax = 10s;
  static constexpr Duration kLaterAnswerTime = 6s;  // once the master listens: enough for a handshake over a long link
  static constexpr std::size_t kAtOnce = 64;

  LeadCheck(const MasterState& state, ServerTable& servers, const LogStore& log, bus::Endpoint& endpoint)
      : state_(state), servers_(servers), log_(log), endpoint_(endpoint) {}

  // Sets the function that returns this master's address, given its machine's host. The result may be empty.
  void tell_address(std::function<bus::Address(const std::string& host)> own) { own_ = std::move(own); }

  // Returns the log epoch that a server has signed for, if it does not accept this master's key.
  void ask_strangers(std::function<Task<std::uint64_t>(bus::Address)> epoch_of) { epoch_of_ = std::move(epoch_of); }

  // Runs the first round. Call it before the master listens.
  Task<> ask_first();
  // Keeps querying the missing servers until it is cancelled.
  Task<> run();

 private:
  // Whether any server answered.
  Task<bool> ask_all(std::vector<ServerId> asked);
  Task<bool> ask(ServerId server);
  // Neither registered nor asked yet.
  std::vector<ServerId> unheard() const;
  // Not registered, or lost since.
  std::vector<ServerId> missing() const;
  bool is_registered(ServerId server) const;

  const MasterState& state_;
  ServerTable& servers_;
  const LogStore& log_;
  bus::Endpoint& endpoint_;
  std::function<bus::Address(const std::string&)> own_;
  std::function<Task<std::uint64_t>(bus::Address)> epoch_of_;
  std::set<ServerId> answered_;
  bool listening_ = false;
};

// The result of comparing this log with the position that a server has seen. `outdated` means that the server has seen
// entries that this log lacks, and `differs` that it has seen a different history.
struct LogComparison {
  bool outdated = false, differs = false;
};
LogComparison compare_log(const LogStore& log, const bus::LogPosition& seen);

}  // namespace gfs::master
