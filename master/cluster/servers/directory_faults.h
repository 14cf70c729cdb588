// DirectoryFaults: the latest fault that each master and chunkserver has reported of its own directory.
//
// Followers keep them too, so that an election loses none. Owned by Replica; lives on its loop.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "bus/endpoint.h"
#include "bus/messages/cluster/directory_fault.h"

namespace gfs::master {

class DirectoryFaults {
 public:
  // A daemon that serves repeats its report more often than this.
  static constexpr Duration kValidFor = 15s;

  explicit DirectoryFaults(Executor& executor) : executor_(executor) {}

  Task<bus::Done> report(bus::ReportDirectoryFault ask, bus::Caller caller);

  // These return an empty string if there is no such fault. `silence`: since the node was last heard.
  std::string damage_of(const std::string& node) const;
  std::string why_down(const std::string& node, Duration silence) const;
  std::string backup_fault_of(const std::string& node) const;
  bool any_backup_fault() const;
  bool any_damage() const;
  bool any_needs_entries() const;

  // Why this leader cannot write the backup that precedes an upgrade; empty if nothing prevents it.
  const std::string& upgrade_fault() const { return upgrade_fault_; }
  void note_upgrade_fault(std::string why) { upgrade_fault_ = std::move(why); }

 private:
  struct Fault {
    bus::ReportDirectoryFault report;
    Instant at{};
  };

  bool is_damaged(const Fault& fault) const { return fault.report.serves && executor_.now() < fault.at + kValidFor; }

  Executor& executor_;
  std::map<std::string, Fault> faults_, backups_;
  std::string upgrade_fault_;
};

}  // namespace gfs::master
