// Nemesis: the fault injector. By the plan it kills and stops processes, cuts power, blocks links, sets clocks and
// damages disks, and ends each fault after a while. Message loss, delay and repetition are SimNetwork::Faults.
//
// Its timers belong to the world. One thread.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/random.h"
#include "tests/sim/cluster/cluster.h"
#include "tests/sim/cluster/group_operator.h"
#include "tests/sim/faults/file_faults.h"
#include "tests/sim/faults/message_odds.h"
#include "tests/sim/workload/workload.h"

namespace gfs::sim {

class Nemesis {
 public:
  // `people`: null with one master.
  Nemesis(SimExecutor& world, bus::SimNetwork& network, Cluster& cluster, GroupOperator* people, Workload& workload,
          Shared& shared);

  void start();
  // Ends all faults and restarts everything.
  void calm();

 private:
  void next();
  void strike();
  void strike_power(const std::string& kind);
  void pause();
  // Of a group it is often the one that leads.
  int any_master();
  // Of most masters only a minority is away for long.
  void return_master(int number);
  void step_clock();
  void split();
  void sever();
  // Blocks both directions of each link for a while.
  void cut(const std::vector<std::pair<std::string, std::string>>& links);
  void swizzle();
  void damage_disk();
  void put_disk_back();
  void later(std::function<void()> action) { in(down_time(), std::move(action)); }
  // Does nothing if the calm phase begins earlier.
  void in(Duration wait, std::function<void()> action);
  Duration down_time();
  std::vector<std::string> hosts() const;

  SimExecutor& world_;
  bus::SimNetwork& network_;
  Cluster& cluster_;
  GroupOperator* const people_;
  Workload& workload_;
  Shared& shared_;
  const Plan& plan_;
  Random random_;
  MessageOdds odds_;
  FileFaults files_;
  std::vector<std::string> kinds_;
  void note_loss(int chunkserver);

  int last_victim_ = -1;
  std::optional<SimPlatter::Image> image_;     // of the victim's disk ...
  std::uint64_t image_life_ = 0;               // ... in this life of its server
  std::map<std::string, Duration> years_off_;  // how far a host's clock was set wrong on purpose
  bool calm_ = false;
};

}  // namespace gfs::sim
