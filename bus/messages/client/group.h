// Client -> master: consumer groups. The consumers of a group share the records of a file as a queue: each record goes
// to one of them. A group on a directory shares the files that arrive below it (TakeFiles).
//
// A group has a frontier: everything before it was given out, in ranges that start and end between records. A consumer
// has a lease on the range it took, and reports when it is done. When a lease ends before that, another consumer gets
// the range. So each record is processed at least once. A consumer may also settle single records of its range: some are
// done, others are to come again, to any consumer. All of this is in the master's log and survives its restart.
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// A part of a file, in addresses (bus/files/file_map.h); `to` is the end of its last record.
struct RecordRange {
  std::uint64_t from = 0, to = 0;
  GFS_FIELDS(from, to);
  auto operator<=>(const RecordRange&) const = default;
};

// What becomes of records in the ranges that a member has.
enum class Fate : std::uint8_t {
  done = 0,
  again = 1,  // another consumer gets them, or this one again
  keep = 2,   // the member still works on them: their lease is renewed
};
struct SettledRecords {
  RecordRange range;  // from the start of a record to the end of one
  Fate fate = Fate::done;
  std::uint32_t tries = 0;    // with `again`: how many times somebody began to process them, as far as is known
  std::uint64_t wait_ms = 0;  // with `again`: nobody gets them before this time is over; at most a day
  bool dead = false;          // with `done`: the job has failed, and is a dead letter
  std::size_t unused_fields() const { return dead ? 0 : 1; }
  GFS_FIELDS(range, fate, tries, wait_ms, dead);
};

// Reports ranges as done, and takes the next one: at the frontier, or one whose lease has ended. If the member has the
// range already, its lease is renewed. An empty range takes nothing: it asks for the frontier, and creates the group if
// it does not exist. The master syncs the records of a new range before it moves the frontier past them.
//   not_found: no such file · too_large: too many groups, or too many ranges in progress
struct TakeRecords {
  static constexpr std::string_view kind = "group.take";
  static constexpr Roles senders = kWriters;
  Places places() const { return {.inodes = {inode}}; }
  struct Reply {
    bool taken = false;            // false: another consumer took it first; ask again
    std::uint64_t frontier = 0;    // where the next range starts
    RecordRange again;             // take this one first: the lease of its consumer has ended
    std::uint64_t over_ms = 0;     // time until the next lease of another member ends; 0: there is none
    std::uint64_t generation = 0;  // changes when the file was truncated, or the group was removed and created again
    // If the range is taken: how many times somebody may have begun to process it. A new range counts as begun.
    std::int64_t tries = -1;
    std::int64_t since_ms = 0;     // if the range is taken: the append clock before its first attempt; 0: unknown
    std::uint64_t loss_stamp = 0;  // as in ChunkLayout
    std::uint64_t synced = 0;      // records up to this offset can be taken without a sync
    bool standby = false;  // with `watch`: another member waits for the file to grow, so use WaitForTurn instead
    std::uint64_t repeats_to = 0;       // records before this offset may have had attempts that a restore has lost, ...
    std::int64_t repeats_since_ms = 0;  // ... which began after this time
    GFS_FIELDS(taken, frontier, again, over_ms, generation, tries, since_ms, loss_stamp, synced, standby, repeats_to,
               repeats_since_ms);
  };
  InodeId inode;
  std::string group;
  ClientId member;
  std::vector<std::uint64_t> done;  // the starts of ranges that this member has processed; at most 1024
  RecordRange range;
  std::uint32_t lease_ms = 30'000;  // from 100 ms to an hour
  std::uint64_t generation = 0;     // from the answer that gave the range; not needed to renew a lease
  // Parts of this member's ranges, ascending, at most 1024. What is left of a range stays the member's. A group has room
  // for 17,408 pieces of ranges: a part that would need more stays as it is until its lease ends.
  std::vector<SettledRecords> settled;
  std::uint32_t tries = 0;  // the new number for `range`; 0: as it is
  // From a reply that came before the records were read. A new range is not taken if the stamp has risen since.
  std::uint64_t loss_stamp = 0;
  std::uint64_t epoch = 0;  // as in SetSize, for the consumer's results
  bool watch = false;       // with an empty range: if there are no records, the member will wait for the file to grow
  GFS_FIELDS(inode, group, member, done, range, lease_ms, generation, settled, tries, loss_stamp, epoch, watch);
};

// The reason of the event for a file that was removed after its jobs.
inline constexpr std::string_view kProcessedReason = "processed";

// Which files are the jobs of a group on a directory, and when.
struct GroupRules {
  static constexpr std::size_t kPatternsMax = 32;  // of each list
  static constexpr std::uint32_t kSettleMinMs = 1000, kSettleMaxMs = 86'400'000;
  std::vector<std::string> match = {};    // shell patterns for the name of a file; none: all files
  std::vector<std::string> exclude = {};  // the same for files and directories that are left out
  bool ignore_case = false;               // of ASCII letters
  std::uint32_t settle_ms = 0;            // any change is an arrival, once the file is closed and this long quiet

  bool has_only_matches() const { return exclude.empty() && !ignore_case && settle_ms == 0; }
  bool operator==(const GroupRules&) const = default;
  GFS_FIELDS(match, exclude, ignore_case, settle_ms);
};

// Settles jobs of a group on a directory, and takes more. It creates the group if it does not exist.
//
// A member numbers the jobs that it gets. The reply lists those from `first` on, and no more are taken while it has any
// of them. A request can therefore be repeated, and needs no request id.
//   not_found: the directory was removed · invalid_argument: the group has another pattern
//   too_large: too many groups
struct TakeFiles {
  static constexpr std::string_view kind = "group.take_files";
  static constexpr Roles senders = kWriters;
  static constexpr std::uint32_t kCountMax = 128;
  Places places() const { return {.inodes = {inode}}; }
  struct Job {
    std::uint64_t number = 0;
    std::string path;  // the file's current path. Empty: it has changed or left since; just report the job as done
    InodeId inode;
    std::uint64_t version = 0;   // together with the inode and the group's name, it identifies the job in every attempt
    std::uint32_t tries = 0;     // including this one
    std::int64_t since_ms = 0;   // as in TakeRecords
    bool repeated = false;       // it may have had attempts that a restore has lost, and that `tries` does not count
    std::int64_t revision = -1;  // as in WriteState; -1: unknown
    std::uint64_t size = 0;      // with `revision`
    std::size_t unused_fields() const { return revision >= 0 ? 0 : repeated ? 2 : 3; }
    GFS_FIELDS(number, path, inode, version, tries, since_ms, repeated, revision, size);
  };
  struct Reply {
    std::vector<Job> jobs;
    bool more = false;           // another job can be taken now
    bool has_rules = false;      // the group has all of the request's `rules`, and not only its `match`
    std::uint64_t appended = 0;  // as in ListGroups
    GFS_FIELDS(jobs, more, has_rules, appended);
  };
  InodeId inode;
  std::string group;
  ClientId member;
  std::string match;      // a shell pattern for the last component of a file's path; empty: all files
  bool from_now = false;  // a new group leaves out the files that already exist
  std::uint32_t lease_ms = 30'000;
  std::vector<SettledRecords> settled;  // as in TakeRecords, but the ranges are of job numbers
  std::uint64_t first = 0;              // higher than the numbers of all jobs that the member has received
  std::uint32_t count = 0;              // the most jobs to take
  std::uint64_t epoch = 0;              // as in SetSize, for the consumer's results
  // The member sets the two fields below, and marks its dead letters. `match` is then the last pattern of `rules`.
  bool has_rules = false;
  GroupRules rules = {};
  bool remove = false;  // a file that is done is removed, once no other group needs it
  GFS_FIELDS(inode, group, member, match, from_now, lease_ms, settled, first, count, epoch, has_rules, rules, remove);
};

// Makes the files of a group's dead letters jobs again. The master knows those that were marked, and needs `paths` only
// for members that did not mark theirs.
//   not_found: there is no such group
struct RetryFiles {
  static constexpr std::string_view kind = "group.retry";
  static constexpr Roles senders = kWriters;
  static constexpr std::size_t kPathsMax = 128;
  Places places() const { return {.inodes = {inode}}; }
  struct Reply {
    std::uint64_t files = 0;
    GFS_FIELDS(files);
  };
  InodeId inode;
  std::string group;
  std::vector<std::string> paths;
  bool marked = true;  // false: only `paths`
  GFS_FIELDS(inode, group, paths, marked);
};

// Waits until it is this member's turn to look for work. One idle member is woken at a time, so that they do not race.
// Turns are only a hint: a member may take work at any time.
struct WaitForTurn {
  static constexpr std::string_view kind = "group.wait";
  static constexpr Roles senders = kWriters;
  Places places() const { return {.inodes = {inode}}; }
  struct Reply {
    bool turn = false;  // false: the time is over
    GFS_FIELDS(turn);
  };
  InodeId inode;
  std::string group;
  ClientId member;
  std::uint32_t wait_ms = 0;  // at most 30 s
  bool leaving = false;       // the member ends; this request does not wait
  bool failed = false;        // with `leaving`, after ReportWorker: health does not count this end as a clean stop
  GFS_FIELDS(inode, group, member, wait_ms, leaving, failed);
};

// Asks for all groups, by inode and name; at most 1000 on files, followed by at most 1000 on directories.
struct ListGroups {
  static constexpr std::string_view kind = "group.list";
  static constexpr Roles senders = kAnyClient;
  struct Group {
    InodeId inode;
    std::string path;  // empty: the file is gone
    std::string name;
    std::uint64_t frontier = 0;
    std::uint32_t under_way = 0;  // ranges that are taken and not done
    bool of_directory = false;    // `frontier` is then 0, and each range is one job
    std::string match = {};
    std::uint64_t backlog = 0;    // not delivered yet: files, or bytes as of the queue's last sync
    std::uint64_t oldest_ms = 0;  // a lower bound for the age of the oldest job that is not done
    std::uint32_t retries = 0;    // the part of `under_way` that has failed, and waits for its next attempt
    std::uint32_t consumers = 0;
    std::uint64_t stalled_ms = 0;  // if the group raises GFS_GROUP_STALLED: the time without progress
    std::uint64_t expired = 0;     // files that expired before their jobs were done
    GroupRules rules = {};
    std::uint64_t dead = 0;      // files whose jobs are dead letters
    std::uint64_t settling = 0;  // files that are open, or not quiet yet
    // Matching files that are no jobs without GroupRules::settle_ms: they are open, or were appended to or truncated.
    std::uint64_t unclosed = 0, appended = 0;
    std::uint64_t gaps = 0;  // before the address `frontier`
    std::size_t unused_fields() const { return gaps == 0 ? 1 : 0; }
    GFS_FIELDS(inode, path, name, frontier, under_way, of_directory, match, backlog, oldest_ms, retries, consumers,
               stalled_ms, expired, rules, dead, settling, unclosed, appended, gaps);
  };
  struct Reply {
    std::vector<Group> groups;
    GFS_FIELDS(groups);
  };
  std::uint32_t reserved = 0;
  GFS_FIELDS(reserved);
};

// Removes a group. The next consumer with this name starts at the first record of the file. not_found.
struct RemoveGroup {
  static constexpr std::string_view kind = "group.remove";
  static constexpr Roles senders = kWriters;
  Places places() const { return {.inodes = {inode}}; }
  using Reply = Done;
  InodeId inode;
  std::string group;
  GFS_FIELDS(inode, group);
};

}  // namespace gfs::bus

MSGPACK_ADD_ENUM(gfs::bus::Fate)
