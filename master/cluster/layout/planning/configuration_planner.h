// What the next configuration of a chunk should be, given the condition of its members. Decides, does nothing.
//
//   sound      reported, heard, and complete
//   unknown    not registered or not reported yet
//   in_doubt   may have lost bytes in a power cut: stays a member and is resynced, but is no source while there is a
//              better one
//   damaged    has all that was acknowledged, but some blocks do not verify
//   missing    holds nothing, but its server is up
//   away       its server is overdue
//   failing    reported to fail, and not cleared
//
// What always holds
// * At least one member that counts (is not joining) stays, and one of those that stay is known to be sound. If all
//   members report a defect, the damaged ones stay: a bad block is one block, while a member in doubt may lack
//   anything. Each may have bad blocks elsewhere, so all of them stay. Members in doubt go then if enough damaged ones
//   are left to write to: a source with bad blocks cannot make them complete.
// * Only when every member that counts is in doubt or missing, members in doubt become the source (`salvage`).
// * While other members are away that might be sound, neither happens before they had time to return (`waited`).
// * Members that were dropped in versions that were never active may be recalled when no other is sound
//   (MemberHealth); the master waits for them as well (`absent`).
// * Never fewer members than the minimum for writing; learners fill the gap, in the same change ("learner in, dead
//   out").
// * Of an unwritten chunk nothing was ever acknowledged: any server can replace any other.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/id.h"
#include "base/result.h"

namespace gfs::master {

enum class Standing : std::uint8_t { sound, unknown, in_doubt, damaged, missing, away, failing };

struct MemberStatus {
  ServerId server;
  Standing standing = Standing::sound;
  bool counts = true;    // holds the chunk; false: joining
  bool up = true;        // heard in time: may be primary
  bool leaving = false;  // drains: goes first where there are too many members, and is the last choice as primary
  bool slow = false;     // by the reports of others, or short of space: a poor choice as primary
  bool stale = false;    // in doubt only: holds an older version, so activating the present one repairs it
  bool full = false;     // failing only: its disks have no space for writes
  std::string why;       // for people: what is wrong with it
  std::string rack;
};

struct Situation {
  std::vector<MemberStatus> members;
  ServerId primary;
  std::vector<ServerId> learners;  // that could join, best first
  std::vector<ServerId> reserved;  // no learners, because they cannot spare the space
  std::size_t goal = 3;
  std::size_t minimum = 2;
  bool unwritten = false;
  bool settled = false;        // the present version has been active
  std::vector<ServerId> lone;  // that may still acknowledge alone
  bool salvage = false;        // the present configuration is a salvage already
  bool absent = false;         // a server that could be recalled is not here yet
  bool waited = false;         // the time for absent members is over
  // What is wanted besides.
  bool renew = false;         // a new version even if nothing is wrong
  ServerId wanted_primary;    // if it can be primary
  ServerId unwanted_primary;  // if another can be
  ServerId new_member;
};

struct NextConfiguration {
  std::vector<ServerId> members, joining;
  ServerId primary;
  bool salvage = false;
  std::vector<ServerId> dropped;
  std::string why;  // for the log: the defects of the members
};

// Nothing: the present configuration can be made active as it is.
// not_enough_servers: too few members would be left · unavailable: no member that counts can be had now
Result<std::optional<NextConfiguration>> plan_configuration(const Situation& situation);

}  // namespace gfs::master
