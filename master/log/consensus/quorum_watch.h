// QuorumWatch: notices that too few masters of the group are reachable to elect a leader.
//
// It only reports: to clients, and once in the log when the quorum has been lost for five seconds, and once more when a
// leader is back. A master that is merely cut off from the others sees the same.
//
// Owned by GroupSurvey. Pure: time is an argument.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/time.h"

namespace gfs::master {

class QuorumWatch {
 public:
  enum class News : std::uint8_t { none, lost, restored };
  struct View {
    bool has_leader = false;
    std::size_t voters = 0;
    std::vector<std::string> silent;                  // the names of the voters that do not answer
    std::vector<std::string> older = {}, newer = {};  // and of those that have another protocol number
  };

  // Returns what should be logged.
  News observe(const View& view, Instant now);
  // A sentence for people; empty while a majority answers.
  const std::string& loss() const { return loss_; }
  // The latest loss that was reported.
  struct Outage {
    Instant began{}, ended{};
    std::string silent;  // the names of the masters
  };
  const std::optional<Outage>& last_outage() const { return outage_; }

 private:
  std::string loss_;
  std::optional<Instant> lost_since_;
  bool logged_ = false;
  std::optional<Outage> outage_;
};

}  // namespace gfs::master
