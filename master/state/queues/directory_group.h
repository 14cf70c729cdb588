// DirectoryGroup: the files of one consumer group on a directory that are not done yet.
//
// A file either waits for its first attempt, which costs a bit in a set, or has a job. A job is leased to a member, or
// waits for a retry. Two jobs with the same file or the same path are never leased at the same time, so that the result
// of the older one cannot overwrite that of the newer one.
//
// Waiting files are taken in sweeps over their inode numbers, which is roughly the order of their creation.
//
// Pure; time is an argument. Owned by DirectoryGroups.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "master/state/containers/inode_set.h"
#include "master/state/queues/arrival_stamps.h"
#include "master/state/queues/consumer_groups.h"
#include "master/state/queues/group_rules.h"
#include "master/state/queues/settling_files.h"

namespace gfs::master {

struct FileJob {
  // What has happened to the file during the lease. Only a current job is ever retried.
  enum class State : std::uint8_t { current, withdrawn, superseded };

  ClientId member;           // nil: it waits for a retry
  std::uint64_t number = 0;  // chosen by the member
  WallMs until = 0;          // anybody may take it from then on
  std::uint32_t tries = 0;
  WallMs since = 0;  // no attempt began before this time
  std::uint64_t version = 0;
  State state = State::current;
  // From log level 8 on: a hash of the path under which it is leased, or which it waits for until kBlocked.
  std::uint64_t path = 0;

  static constexpr WallMs kBlocked = INT64_MAX;
};

class DirectoryGroup {
 public:
  struct Claim {
    ClientId member;
    std::uint64_t first = 0;  // the number of the first job
    std::uint32_t count = 0;
    WallMs until = 0;
  };
  // Below log level 8 only `content` is set, and returns a text that changes with a file. From then on only `path` is.
  struct Describe {
    std::function<std::string(InodeId)> content, path;
  };
  // What the group remembers of a file that does not wait, from log level 8 on. On disk: append, never reorder.
  enum class Mark : std::uint8_t {
    unclosed,   // it is no job before its writer closes it
    appended,   // it was appended to or truncated, which is no arrival
    dead,       // its job is a dead letter
    removable,  // a member that removes its inputs has processed it
  };
  struct Members {
    bool remove = false;  // one of them has asked for removals
    bool older = false;   // one of them may have dropped patterns, and not marked its dead letters
  };

  DirectoryGroup(GroupRules rules, std::uint64_t generation) : rules_(std::move(rules)), generation_(generation) {}

  const GroupRules& rules() const { return rules_; }
  bool settles() const { return rules_.settle_ms > 0; }
  auto& members(this auto& self) { return self.members_; }
  const InodeSet& marked(Mark mark) const { return marks_[std::to_underlying(mark)]; }
  const SettlingFiles& settling() const { return settling_; }
  // Whether the file has a job, or is about to get one.
  bool is_pending(InodeId file) const {
    return is_waiting(file) || jobs_.contains(file) || settling_.all().contains(file);
  }
  // Whether the file has content that this group has not processed.
  bool needs(InodeId file) const;
  const InodeSet& waiting() const { return waiting_; }
  const std::map<InodeId, FileJob>& jobs() const { return jobs_; }
  // The files of a member's jobs with numbers in this range, in the order of those numbers.
  std::vector<InodeId> held_by(ClientId member, bus::RecordRange numbers) const;
  bool is_full() const { return jobs_.size() >= ConsumerGroups::kRangesMax; }
  // The earliest time at which take() has something to do.
  std::optional<WallMs> next_due() const;

  // A complete version of the file has arrived. `stamp` identifies the log entry, and is 0 below log level 8.
  void add(InodeId file, WallMs now, std::uint64_t stamp = 0, WallMs written = INT64_MAX);
  // In a group that settles, this must follow add(), and any change of the file's claims.
  void set_due(InodeId file, WallMs due, WallMs now);
  // The file has changed without arriving.
  void leave_out(InodeId file, Mark why, WallMs now);
  // The file has left the directory or, if it `returns`, is being rewritten.
  void withdraw(InodeId file, bool returns = false);
  bool knows_no_file() const;
  void note_restore(ArrivalStamps::Restore restore);
  // Whether an attempt of the job may be in a lost part of the log.
  bool may_repeat(const FileJob& job) const { return job.since != 0 && job.since <= stamps_.restored_at(); }
  // Counts the file if it is not done yet, and returns whether that is so.
  bool note_expiring(InodeId file);
  std::uint64_t expired() const { return expired_; }

  // `removal` is Describe::path if the member removes its inputs.
  void settle(const SettledParts& settled, WallMs now, const std::function<std::string(InodeId)>& removal = {});
  // Takes nothing while the member has a job from `claim.first` on.
  void take(const Claim& claim, WallMs now, const Describe& describe);

  // Each row starts with its kind. The first one has the fields of the constructor.
  std::vector<std::string> freeze() const;
  static std::optional<DirectoryGroup> load_head(ByteReader& row);
  // Returns false if the row is damaged.
  bool load_row(ByteReader& row);

 private:
  // Returns false if the claim must not get any more jobs.
  bool take_retries(Claim& claim, WallMs now, const Describe& describe);
  // Blocks the job instead if its path has a running one.
  void lease(InodeId file, FileJob job, Claim& claim, WallMs now, const Describe& describe);
  void unblock(std::uint64_t path, WallMs now);
  void arrive(InodeId file, WallMs now);
  void admit_settled(WallMs now);
  void unmark(InodeId file);
  void mark(InodeId file, Mark mark, WallMs now) { marks_[std::to_underlying(mark)].insert(file, now); }
  bool load_job(ByteReader& row, bool has_path);
  InodeId next_waiting();
  bool is_waiting(InodeId file) const { return waiting_.contains(file); }
  void insert(InodeId file, const FileJob& job);
  FileJob extract(InodeId file);

  GroupRules rules_;
  Members members_;
  std::uint64_t generation_;
  std::uint64_t expired_ = 0;
  InodeSet waiting_;
  SettlingFiles settling_;
  std::array<InodeSet, 4> marks_;
  ArrivalStamps stamps_;
  InodeId sweep_at_, sweep_end_;
  bool new_first_ = false;  // the latest job was a retry, so it is the turn of a new one
  std::map<InodeId, FileJob> jobs_;
  // Derived from jobs_.
  std::set<std::pair<WallMs, InodeId>> by_time_;
  std::map<std::pair<ClientId, std::uint64_t>, InodeId> by_member_;
  std::set<std::pair<std::uint64_t, InodeId>> by_path_;
};

}  // namespace gfs::master
