// The level of a log, and the rules by which apply() decides at each level.
//
// A log entry must give the same result at every replay, also in a later version. A change of what an existing op does
// therefore gets a rule here, which holds from a new level on. Only apply() and its events read the rules. A leader raises
// the level to kLevel before it changes anything else (master/migration/level_upgrade.h), so services assume all of them.
//
// Pure.
#pragma once

#include <cstdint>

#include "master/state/op.h"

namespace gfs::master {

// The level that this version writes, and the highest that it reads.
inline constexpr std::uint32_t kLevel = 10;
constexpr bool is_known_level(std::uint32_t level) { return level <= kLevel; }
inline bool names_level(const OpHeader& header) { return header.level != 0; }

// The lowest level that has this op. The op raises the level of its log to that.
std::uint32_t level_of(const OpBody& body);
// The level at which an op is applied, in a log that had `level` before it.
std::uint32_t level_after(std::uint32_t level, const Op& op);

class ReplayRules {
  // These come first, because the rules are initialized from them.
  std::uint32_t level_;
  bool has_servers_;

 public:
  constexpr ReplayRules(std::uint32_t level, bool has_servers) : level_(level), has_servers_(has_servers) {}

  bool dumps_level = level_ >= 3;  // MasterState::dump() shows the level

  bool has_ctimes = level_ >= 6;           // every change of an inode raises its ctime
  bool counts_expired_gaps = level_ >= 6;  // retention sums up the gaps in expired chunks

  bool announces_by_flags = level_ >= 7;       // a mount step says whether its file is finished
  bool marks_incomplete_files = level_ >= 7;   // a file is incomplete until its writer closes it
  bool drafts_pack_events = level_ >= 7;       // the events of a pack are those of its single files
  bool has_wide_groups = level_ >= 7;          // a consumer group has room for many retries
  bool holds_files_for_backups = level_ >= 7;  // a backup holds files and expired snapshots, not only packs
  bool has_write_times = level_ >= 7;          // inodes have the write times that expiry needs
  bool drops_descriptions = level_ >= 7;       // a write removes the file's ETag and checksum
  bool detects_repeated_cuts = level_ >= 7;    // a truncation that is repeated after a restore keeps the mtime
  // When a packed file moves, its sharers keep their later chunks. A log without servers had this rule at any level.
  bool keeps_later_chunks = level_ >= 7 || !has_servers_;

  bool refuses_impossible_values = level_ >= 8;  // see has_impossible_value() in state.cc
  bool records_deletions = level_ >= 8;          // deletions have records and audit events
  bool orders_files = level_ >= 8;               // files keep their order and age (write_order.h)
  bool expires_companions = level_ >= 8;         // a journal expires together with its database
  bool keeps_directory_rules = level_ >= 8;      // the access and policies of a directory survive its removal
  bool records_undeletes = level_ >= 8;          // an undelete is recorded, and new parents inherit their access
  bool has_restore_points = level_ >= 8;         // a restore records what it may have lost
  bool stamps_arrivals = level_ >= 8;            // jobs have ids that a restore keeps
  bool has_versions = level_ >= 8;               // files have revisions and claims, and groups have all rules
  bool has_tags = level_ >= 8;                   // objects have tags
  bool inherits_object_owner = level_ >= 8;      // a new object inherits its owner and mode
  bool limits_uploads = level_ >= 8;             // open uploads count against quotas
  bool marks_unpadded_cuts = level_ >= 8;        // a truncation that extends an appended file sets Inode::unpadded

  bool marks_unpadded_reserves = level_ >= 9;  // so does a reservation of space
  bool records_kept_versions = level_ >= 9;    // the directories in which a fetch keeps versions are recorded
  bool bars_removed_files = level_ >= 9;       // a file that `--remove` or expiry has deleted accepts no writes
  bool claims_are_changes = level_ >= 9;       // a claim on existing bytes is a change, unless its writer ends it
  bool records_last_writers = level_ >= 9;     // a mount's late close does not complete another writer's file
  bool revises_unsynced_bytes = level_ >= 9;   // cuts and claims beyond the logged size change the revision
  bool has_work_records = level_ >= 9;         // dead letters are counted, and alerts have room for subjects

  bool has_append_kinds = level_ >= 10;  // a file takes either records or raw appends
  bool counts_offsets = level_ >= 10;    // usage, events and decisions leave out the gaps of appended files
  bool counts_holes = level_ >= 10;      // usage has the holes of files, and quotas do not count them
  bool marks_rewrites = level_ >= 10;    // a file records whether its writers have overwritten or truncated it
};

}  // namespace gfs::master
