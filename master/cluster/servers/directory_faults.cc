#include "master/cluster/servers/directory_faults.h"

#include <algorithm>

namespace gfs::master {

Task<bus::Done> DirectoryFaults::report(bus::ReportDirectoryFault ask, bus::Caller caller) {
  constexpr std::size_t kNodesMax = 1024, kLengthMax = 400;
  ask.node = (caller.sender ? caller.sender->node : ask.node).substr(0, kLengthMax);
  ask.why = ask.why.substr(0, kLengthMax);
  std::ranges::replace_if(ask.why, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
  auto& faults = ask.of_backup ? backups_ : faults_;
  faults.erase(ask.node);
  if (faults.size() >= kNodesMax)
    faults.erase(std::ranges::min_element(faults, {}, [](const auto& one) { return one.second.at; }));
  if (!ask.why.empty()) faults[ask.node] = {ask, executor_.now()};
  co_return bus::Done{};
}

std::string DirectoryFaults::damage_of(const std::string& node) const {
  const auto found = faults_.find(node);
  return found != faults_.end() && is_damaged(found->second) ? found->second.report.why : std::string();
}

std::string DirectoryFaults::why_down(const std::string& node, Duration silence) const {
  const auto found = faults_.find(node);
  if (found == faults_.end() || found->second.report.serves || executor_.now() - found->second.at > silence) return {};
  return found->second.report.why;
}

std::string DirectoryFaults::backup_fault_of(const std::string& node) const {
  const auto found = backups_.find(node);
  return found != backups_.end() && executor_.now() < found->second.at + kValidFor ? found->second.report.why : "";
}

bool DirectoryFaults::any_backup_fault() const {
  return std::ranges::any_of(backups_, [this](const auto& one) { return !backup_fault_of(one.first).empty(); });
}

bool DirectoryFaults::any_damage() const {
  return std::ranges::any_of(faults_, [this](const auto& one) { return is_damaged(one.second); });
}

bool DirectoryFaults::any_needs_entries() const {
  return std::ranges::any_of(
      faults_, [this](const auto& one) { return is_damaged(one.second) && one.second.report.needs_entries; });
}

}  // namespace gfs::master
