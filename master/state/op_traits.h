// What the declaration of an op consists of.
//
// An op is a struct with `traits` and GFS_FIELDS. It carries everything that it depends on and that is not state, such as
// the servers that were chosen, so the same ops give the same state on every machine and at every replay. These functions
// are declared beside it. Only apply_op() is required.
//
//   Decision apply_op(StateUpdate&, const Op&)                   changes the state, or refuses and changes nothing
//   Result<> precheck(const MasterState&, const Op&)             refuses an op that is not worth a log entry
//   std::optional<Decision> already_done(const MasterState&, const Op&)   answers an op that would change nothing
//   void remember(EventBuilder&, const Op&)                      saves what its events need of the earlier state
//   void report(EventBuilder&, const Op&, const Decision&)       adds its events, other than those of file_events.h
//   std::uint32_t needed_level(const Op&)                        overrides `traits.level` if that depends on the fields
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/id.h"
#include "base/result.h"
#include "base/time.h"
#include "bus/codec/fields.h"
#include "bus/messages/types.h"

namespace gfs::master {

class EventBuilder;
class MasterState;
class StateUpdate;
struct Decision;

// The log level that has mounts, ctimes and expired gaps.
inline constexpr std::uint32_t kLevelOfMounts = 6;
// The log level that has confirmed epochs, and whose checkpoints have loss stamps and the start times of jobs.
inline constexpr std::uint32_t kLevelOfLosses = 7;
// The log level that has consumer groups on directories, incomplete files, and room for many retries in a group.
inline constexpr std::uint32_t kLevelOfFileJobs = 7;

// The log level whose copied chunks record their origin, and that has snapshots of chosen files.
inline constexpr std::uint32_t kLevelOfOrigins = 7;
// The log level that has expiry, and whose inodes have write times.
inline constexpr std::uint32_t kLevelOfExpiry = 7;
// The log level in which files move from one pack to another.
inline constexpr std::uint32_t kLevelOfRepacking = 7;
// The log level that has objects.
inline constexpr std::uint32_t kLevelOfObjects = 7;
// The log level that has the order of files, locked snapshots, and the records and events of deletions.
inline constexpr std::uint32_t kLevelOfDeletionRules = 8;
// The log level that has restore points, job ids that a restore keeps, and the marks of database journals.
inline constexpr std::uint32_t kLevelOfRestorePoints = 8;
// The log level that has the revisions and claims of files, and all rules of groups on directories.
inline constexpr std::uint32_t kLevelOfVersions = 8;
// The log level that records the directories in which a fetch has kept versions.
inline constexpr std::uint32_t kLevelOfKeptVersions = 9;
// The log level in which a new chunk shares a commit with its activation, and the lease of a job with its file's size.
inline constexpr std::uint32_t kLevelOfSharedCommits = 8;
// The log level in which objects have tags and inherit their owner, and open uploads count against quotas.
inline constexpr std::uint32_t kLevelOfTags = 8;
// A truncation that extends an appended file sets Inode::unpadded.
inline constexpr std::uint32_t kLevelOfPadding = 8;
// A truncation is logged before it cuts a chunk.
inline constexpr std::uint32_t kLevelOfNotedCuts = 8;
// A file that `--remove` or expiry has put into the trash accepts no writes.
inline constexpr std::uint32_t kLevelOfBarredFiles = 9;
// A claim on existing bytes is a change of its file, unless its writer ends it.
inline constexpr std::uint32_t kLevelOfClaimedChanges = 9;
// The late announcement of a mount's close does not complete what another writer has begun since.
inline constexpr std::uint32_t kLevelOfLastWriters = 9;
// An undelete can displace the present entry in the same op.
inline constexpr std::uint32_t kLevelOfDisplacing = 9;
// Chunkservers can punch holes, and a file can take chunks of another one.
inline constexpr std::uint32_t kLevelOfRangeCalls = 9;
// A truncation or a claim changes the revision even if it reaches only bytes beyond the logged size.
inline constexpr std::uint32_t kLevelOfUnsyncedRevisions = 9;
// The log level that has expected sources, services and alarms, and that records alerts about each of them.
inline constexpr std::uint32_t kLevelOfWorkRecords = 9;
// Every master of the group waits for the subtree leases of the leader before it.
inline constexpr std::uint32_t kLevelOfSubtreeLeases = 9;

struct OpTraits {
  std::string_view name;  // in `log dump` and in metrics
  std::uint32_t level;    // the first log level that has this op (kLevel in op.h)
};

}  // namespace gfs::master
