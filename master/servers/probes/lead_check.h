// LeadCheck: whether this master may lead, by what the chunkservers have seen.
//
// A master that moved to another machine leaves an old directory behind. If that one is started again, clients that
// still have its address would get changes acknowledged that nobody sees later. So a master first asks the servers that
// its log knows how far they have seen the log, and whether another master leads them. One such answer is enough: this
// master changes nothing then (ServerTable::any_ahead, led_elsewhere) until that server registers here.
//
// The first round ends before the master listens: whoever answers a server then is another master. It takes as long as
// the slowest answer, at most kAnswerTime; up to kNobodyTime while no server answers at all, as after a power cut of the
// site. A master without any server then begins alone, and goes on asking.
//
// Later it asks the servers that do not come. It tells them where it is: one whose own master does not answer then comes
// here. And if they follow a master of a later log epoch meanwhile, this one changes nothing any more.
//
// Owned by Master; lives on its loop.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "bus/endpoint.h"
#include "master/journal/log_store.h"
#include "master/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

class LeadCheck {
 public:
  static constexpr Duration kAnswerTime = 1s, kNobodyTime = 3s, kAgain = 2s, kAgainMax = 10s;
  static constexpr Duration kLaterAnswerTime = 6s;  // once the master listens: enough for a handshake over a long link
  static constexpr std::size_t kAtOnce = 64;

  LeadCheck(const MasterState& state, ServerTable& servers, const LogStore& log, bus::Endpoint& endpoint)
      : state_(state), servers_(servers), log_(log), endpoint_(endpoint) {}

  // Where others reach this master, if they reach its machine at `host`. Empty: nowhere.
  void tell_address(std::function<bus::Address(const std::string& host)> own) { own_ = std::move(own); }

  // Returns the log epoch that a server has signed for, if it does not accept this master's key.
  void ask_strangers(std::function<Task<std::uint64_t>(bus::Address)> epoch_of) { epoch_of_ = std::move(epoch_of); }

  // Before the master listens.
  Task<> ask_first();
  // Asks those that are missing, for ever.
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

// Whether a server that has seen `seen` knows more of the log than this one has, or another one. `differs`: another.
struct LogComparison {
  bool outdated = false, differs = false;
};
LogComparison compare_log(const LogStore& log, const bus::LogPosition& seen);

}  // namespace gfs::master
