// Collects the program versions that the gossip members report. Pure.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "gossip/member_table.h"

namespace gfs::master {

// "gfs-chunkserver 0.1.0" -> "0.1.0". Empty if the member reports no version.
inline std::string_view program_version(const gossip::MemberRecord& member) {
  const std::size_t space = member.program.find(' ');
  return space == std::string::npos ? std::string_view() : std::string_view(member.program).substr(space + 1);
}

// Ignores members that are gone or report no version.
inline std::set<std::string> versions_of(const gossip::MemberRecord& self, const gossip::MemberTable& others) {
  std::set<std::string> versions;
  auto add = [&versions](const gossip::MemberRecord& member) {
    if (gossip::is_present(member.status) && !program_version(member).empty())
      versions.emplace(program_version(member));
  };
  add(self);
  for (const auto& [node, member] : others.all()) add(member.record);
  return versions;
}

}  // namespace gfs::master
