// Client -> master: how files are stored: acknowledgements, replicas, and the rules and quotas of directories.
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// Sets when mutations of a file are acknowledged. Its chunks get new configurations.
struct SetPolicy {
  static constexpr std::string_view kind = "master.set_policy";
  static constexpr Roles senders = kWriters;
  Places places() const { return {.below = {path}}; }
  using Reply = FileInfo;
  std::string path;
  AckMode ack = AckMode::all;
  GFS_FIELDS(path, ack);
};

// Sets the rules for everything below a directory. invalid_argument, not_a_directory, too_large (ten thousand
// directories already have rules).
struct SetDirectoryPolicy {
  static constexpr std::string_view kind = "master.set_directory_policy";
  static constexpr Roles senders = kWriters;
  Places places() const { return {.below = {path}}; }
  using Reply = Done;
  std::string path;
  Policy policy;
  GFS_FIELDS(path, policy);
};

// Sets for how long appended files are kept: the one at the path, or all below it. They let go of whole chunks at their
// heads; offsets stay. The rule nearest to a file holds.
struct SetRetention {
  static constexpr std::string_view kind = "master.set_retention";
  static constexpr Roles senders = kWriters;
  Places places() const { return {.below = {path}}; }
  using Reply = FileInfo;
  std::string path;
  std::int64_t age_ms = 0;  // what is older may go; 0: no such limit
  std::uint64_t bytes = 0;  // what is before the last ones may go; 0: no such limit. With both 0 everything is kept
  bool inherit = false;     // removes the rule
  GFS_FIELDS(path, age_ms, bytes, inherit);
};

// The reason of the events of files and directories that have expired.
inline constexpr std::string_view kExpiredReason = "expired";

// Sets the limits beyond which the oldest files below a directory are removed. The nearest rule above a file applies.
// invalid_argument, not_a_directory, too_large (ten thousand directories already have one).
struct SetExpiry {
  static constexpr std::string_view kind = "master.set_expiry";
  static constexpr Roles senders = kWriters;
  Places places() const { return {.below = {path}}; }
  struct Reply {
    std::uint64_t files = 0, bytes = 0;                 // to which the rule applies; 0 if it has no limit
    std::uint64_t due_files = 0, due_bytes = 0;         // of these, what is about to be removed
    std::int64_t oldest_due_ms = 0, newest_due_ms = 0;  // when those files were last written
    GFS_FIELDS(files, bytes, due_files, due_bytes, oldest_due_ms, newest_due_ms);
  };
  std::string path;
  std::int64_t age_ms = 0;  // 0: no such limit
  std::uint64_t bytes = 0;  // 0: no such limit
  bool inherit = false;     // removes the rule
  bool dry_run = false;     // changes nothing
  GFS_FIELDS(path, age_ms, bytes, inherit, dry_run);
};

// Asks whether a file that was last written at this time would stay if it were brought back to this path.
//   refused: newer files fill the size limit of its directory
struct CheckFit {
  static constexpr std::string_view kind = "master.check_fit";
  static constexpr Roles senders = kWriters;
  Places places() const { return {.below = {path}}; }
  using Reply = Done;
  std::string path;
  std::uint64_t bytes = 0;
  std::int64_t written_ms = 0;
  GFS_FIELDS(path, bytes, written_ms);
};

// Asks for the rules that apply to a file or directory.
struct GetPolicy {
  static constexpr std::string_view kind = "master.get_policy";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return {.at = {path}}; }
  struct Reply {
    FileType type = FileType::directory;
    Policy own;                                           // set on the directory itself
    Policy effective;                                     // rules with the inherited ones; its own quotas
    std::uint64_t files = 0, directories = 0, bytes = 0;  // below it; for a file: the file itself
    // For how long appended files are kept, as in SetRetention, and the path where that was set (empty: nowhere).
    std::int64_t keep_ms = 0;
    std::uint64_t keep_bytes = 0;
    std::string keep_from;
    std::uint64_t begin = 0;  // of a file: the address of the first byte that is kept
    // The same for expiry, as in SetExpiry.
    std::int64_t expire_ms = 0;
    std::uint64_t expire_bytes = 0;
    std::string expire_from = {};
    std::int64_t expect_ms = 0, silent_ms = 0;  // as in SetExpected, and the time since the last logged write
    std::uint64_t expired_gaps = 0;             // before `begin`
    std::size_t unused_fields() const { return expired_gaps == 0 ? 1 : 0; }
    GFS_FIELDS(type, own, effective, files, directories, bytes, keep_ms, keep_bytes, keep_from, begin, expire_ms,
               expire_bytes, expire_from, expect_ms, silent_ms, expired_gaps);
  };
  std::string path;
  GFS_FIELDS(path);
};

// Sets the number of replicas of a file. Its chunks get more or fewer, one after the other.
struct SetReplicas {
  static constexpr std::string_view kind = "master.set_replicas";
  static constexpr Roles senders = kWriters;
  Places places() const { return {.below = {path}}; }
  using Reply = FileInfo;
  std::string path;
  std::uint32_t replicas = 0;
  GFS_FIELDS(path, replicas);
};

}  // namespace gfs::bus
