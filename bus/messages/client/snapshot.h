// Client -> master: snapshots of files and trees, and how two trees differ.
//
// A snapshot shares every chunk with its source (copy-on-write): a chunk is copied when one of the files that share it
// is written to. A named snapshot is read-only and is in /.snapshots. Without a name the copy is an ordinary tree.
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// Makes a snapshot. The master first freezes the chunks below `source` that are being written, and then logs the copy.
// That takes until the primaries have answered, and writes there wait meanwhile.
//   already_exists
//   invalid_argument: into itself, or an invalid name
//   quota_exceeded
//   unavailable: the primary of a chunk does not answer; nothing was done
struct CreateSnapshot {
  static constexpr std::string_view kind = "master.create_snapshot";
  static constexpr Roles senders = kWriters;
  Places places() const {
    return target.starts_with('/') ? Places{.at = {source}, .below = {target}}
                                   : Places{.at = {source}, .snapshot = target};
  }
  struct Reply {
    FileInfo info;  // of the copy
    std::uint64_t files = 0, directories = 0, chunks = 0;
    bool pending = false;  // the master is still working on it: repeat the request with the same id
    GFS_FIELDS(info, files, directories, chunks, pending);
  };
  std::string source;
  std::string target;  // a path; without a leading slash: the name of a read-only snapshot
  // If it is not 0, the master replies `pending` after this time, provided that the work has made progress.
  std::uint32_t wait_ms = 0;
  // If this is not empty, the copy of a directory needs only its regular files with these names.
  std::vector<std::string> only = {};
  static constexpr std::size_t kOnlyMax = 16;
  GFS_FIELDS(source, target, wait_ms, only);
};

// Asks for one page of the named snapshots, by name.
struct ListSnapshots {
  static constexpr std::string_view kind = "master.list_snapshots";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return Places::none(); }
  struct Snapshot {
    std::string name;
    std::string source;
    std::int64_t time_ms = 0;
    FileType type = FileType::directory;
    std::uint64_t files = 0, directories = 0, bytes = 0;
    bool locked = false;
    GFS_FIELDS(name, source, time_ms, type, files, directories, bytes, locked);
  };
  struct Reply {
    std::vector<Snapshot> snapshots;
    bool more = false;  // ask again after the last name
    GFS_FIELDS(snapshots, more);
  };
  std::string after;
  std::uint32_t limit = 1000;  // at most 1000
  GFS_FIELDS(after, limit);
};

// Permanently deletes a named snapshot, with the chunks that no other file has. not_found; refused: it is locked.
struct RemoveSnapshot {
  static constexpr std::string_view kind = "master.remove_snapshot";
  static constexpr Roles senders = kWriters;
  Places places() const { return {.snapshot = name}; }
  struct Reply {
    std::uint64_t files = 0, directories = 0;
    GFS_FIELDS(files, directories);
  };
  std::string name;
  GFS_FIELDS(name);
};

// Makes the leader snapshot `path` at an interval, and keep the newest `keep` of these snapshots. A schedule is identified
// by its path and interval. `keep` 0 ends it, or, if `every_ms` is 0, all schedules of the path; their snapshots stay.
//   not_found: the path, or the schedule to end
//   invalid_argument, too_large: a value is out of range, or there are too many schedules
//   not_allowed: the schedule is locked, and the sender is not an admin
struct SetSnapshotSchedule {
  static constexpr std::string_view kind = "master.set_snapshot_schedule";
  static constexpr Roles senders = kWriters;
  using Reply = Done;
  std::string path;
  std::int64_t every_ms = 0;
  std::uint32_t keep = 0;
  GFS_FIELDS(path, every_ms, keep);
};

// Locks or unlocks a snapshot, or a schedule and its snapshots. With neither `name` nor `path`, it only checks that the
// sender could do so.
//   not_found
struct LockSnapshots {
  static constexpr std::string_view kind = "master.lock_snapshots";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  using Reply = Done;
  bool locked = false;
  std::string name = {};
  InodeId inode = {};  // that the snapshot must have; 0: any
  std::string path = {};
  std::int64_t every_ms = 0;  // 0: all schedules of the path
  std::uint32_t keep = 0;     // if it is not 0, the schedule is set first, as by SetSnapshotSchedule
  GFS_FIELDS(locked, name, inode, path, every_ms, keep);
};

// Asks for all schedules, by path and interval.
struct ListSnapshotSchedules : Done {
  static constexpr std::string_view kind = "master.list_snapshot_schedules";
  static constexpr Roles senders = kAnyClient;
  struct Schedule {
    std::string path;
    std::int64_t every_ms = 0;
    std::uint32_t keep = 0;
    std::uint32_t snapshots = 0;  // that it has now
    std::string newest;           // the name of the latest one; empty: it has none
    std::int64_t due_in_ms = 0;   // until the next snapshot; 0: it is due
    std::string error;            // of the latest attempt; empty: that succeeded
    bool locked = false;
    GFS_FIELDS(path, every_ms, keep, snapshots, newest, due_in_ms, error, locked);
  };
  struct Reply {
    std::vector<Schedule> schedules;
    GFS_FIELDS(schedules);
  };
};

// Asks how two files or trees differ, by path, one page at a time. No data is read: files count as equal only if they
// have the same chunks and the same size at their last fsync.
struct CompareTrees {
  static constexpr std::string_view kind = "master.compare_trees";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return {.at = {left, right}}; }
  enum class Change : std::uint8_t { added = 1, removed = 2, changed = 3 };  // from left to right
  struct Difference {
    std::string path;  // relative to both; empty: the two paths themselves
    Change change = Change::changed;
    FileType left = FileType::file, right = FileType::file;  // of those that exist
    std::uint64_t left_size = 0, right_size = 0;             // of files
    GFS_FIELDS(path, change, left, right, left_size, right_size);
  };
  struct Reply {
    std::vector<Difference> differences;
    std::string next;  // ask again with after = next; empty: this was the last page. Other pages may be empty, too
    GFS_FIELDS(differences, next);
  };
  std::string left, right;
  std::string after;
  std::uint32_t limit = 1000;  // at most 1000
  GFS_FIELDS(left, right, after, limit);
};

// Asks the master to activate a chunk so that it can be read: no replica knows how much of it is committed. A shared
// chunk stays shared. not_found: the file has no chunk there.
struct MakeReadable {
  static constexpr std::string_view kind = "master.make_readable";
  static constexpr Roles senders = kAnyClient;
  static constexpr Duration longest = kLongestCall;
  Places places() const { return {.inodes = {inode}}; }
  using Reply = Done;
  InodeId inode;
  std::uint32_t index = 0;
  GFS_FIELDS(inode, index);
};

}  // namespace gfs::bus

MSGPACK_ADD_ENUM(gfs::bus::CompareTrees::Change)
