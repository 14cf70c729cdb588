// Applies, checks and stores bus::GroupRules.
//
// Pure.
#pragma once

#include "base/encoding/little_endian.h"
#include "base/id.h"
#include "base/time.h"
#include "bus/messages/client/group.h"

namespace gfs::master {

using bus::GroupRules;

// Whether the group looks into a directory with this name, and whether it takes a file with it.
bool admits_directory(const GroupRules& rules, std::string_view name);
bool admits_file(const GroupRules& rules, std::string_view name);

// The rules of a member that has at most one pattern.
GroupRules rules_of_pattern(const std::string& match);
// Sorts the patterns, so that equivalent rules are equal.
GroupRules normalized(GroupRules rules);
// invalid_argument: a limit is exceeded, or no name could match a pattern as its author expects.
Result<> check_rules(const GroupRules& rules);
std::string rules_text(const GroupRules& rules);

void put_rules(std::string& row, const GroupRules& rules);
GroupRules take_rules(ByteReader& row);

}  // namespace gfs::master
