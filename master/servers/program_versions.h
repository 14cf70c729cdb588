// Collects the program versions that the gossip members report. Pure.
#pragma once

#include <set>
#include <string>

#include "gossip/member_table.h"

namespace gfs::master {

// "gfs-chunkserver 0.1.0" -> "0.1.0". Ignores members that are gone or report no version.
inline std::set<std::string> versions_of(const gossip::MemberRecord& self, const gossip::MemberTable& others) {
  std::set<std::string> versions;
  auto add = [&versions](const gossip::MemberRecord& member) {
    const std::size_t space = member.program.find(' ');
    if (gossip::is_present(member.status) && space != std::string::npos)
      versions.insert(member.program.substr(space + 1));
  };
  add(self);
  for (const auto& [node, member] : others.all()) add(member.record);
  return versions;
}

}  // namespace gfs::master
