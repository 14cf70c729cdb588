// DirectoryGroup: the files of one consumer group on a directory that are not done yet.
//
// A file either waits for its first attempt, which costs a bit in a set, or has a job. A job is leased to a member, or
// waits for a retry. Done files leave no trace. Two versions of a file are never leased at the same time, so that the
// result of the older one cannot overwrite that of the newer one.
//
// Waiting files are taken in sweeps over their inode numbers, which is roughly the order of their creation.
//
// Pure; time is an argument. Owned by DirectoryGroups.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "master/queues/state/arrival_stamps.h"
#include "master/queues/state/consumer_groups.h"
#include "master/queues/state/inode_set.h"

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
};

class DirectoryGroup {
 public:
  struct Claim {
    ClientId member;
    std::uint64_t first = 0;  // the number of the first job
    std::uint32_t count = 0;
    WallMs until = 0;
  };
  // Below log level 8, it returns a text that changes with the content of a file. From then on it is empty.
  using Describe = std::function<std::string(InodeId)>;

  DirectoryGroup(std::string match, std::uint64_t generation) : match_(std::move(match)), generation_(generation) {}

  const std::string& match() const { return match_; }
  const InodeSet& waiting() const { return waiting_; }
  const std::map<InodeId, FileJob>& jobs() const { return jobs_; }
  // The files of a member's jobs with numbers in this range, in the order of those numbers.
  std::vector<InodeId> held_by(ClientId member, bus::RecordRange numbers) const;
  bool is_full() const { return jobs_.size() >= ConsumerGroups::kRangesMax; }
  // The earliest time at which take() has something to do.
  std::optional<WallMs> next_due() const;

  // A complete version of the file has arrived. `stamp` identifies the log entry, and is 0 below log level 8.
  void add(InodeId file, WallMs now, std::uint64_t stamp = 0, WallMs written = INT64_MAX);
  // The file has left the directory or, if it `returns`, is being rewritten.
  void withdraw(InodeId file, bool returns = false);
  bool knows_no_file() const { return waiting_.size() == 0 && jobs_.empty() && stamps_.empty(); }
  void note_restore(ArrivalStamps::Restore restore);
  // Whether an attempt of the job may be in a lost part of the log.
  bool may_repeat(const FileJob& job) const { return job.since != 0 && job.since <= stamps_.restored_at(); }
  // Counts the file if it is not done yet, and returns whether that is so.
  bool note_expiring(InodeId file);
  std::uint64_t expired() const { return expired_; }

  void settle(const SettledParts& settled, WallMs now);
  // Takes nothing while the member has a job from `claim.first` on.
  void take(const Claim& claim, WallMs now, const Describe& describe);

  // Each row starts with its kind. The first one has the fields of the constructor.
  std::vector<std::string> freeze() const;
  static std::optional<DirectoryGroup> load_head(ByteReader& row);
  // Returns false if the row is damaged.
  bool load_row(ByteReader& row);

 private:
  // Returns false if the claim must not get any more jobs.
  bool take_retries(Claim& claim, WallMs now);
  void lease(InodeId file, FileJob job, Claim& claim, WallMs now);
  InodeId next_waiting();
  bool is_waiting(InodeId file) const { return waiting_.next_after(InodeId{file.value - 1}) == file; }
  void insert(InodeId file, const FileJob& job);
  FileJob extract(InodeId file);

  std::string match_;
  std::uint64_t generation_;
  std::uint64_t expired_ = 0;
  InodeSet waiting_;
  ArrivalStamps stamps_;
  InodeId sweep_at_, sweep_end_;
  bool new_first_ = false;  // the latest job was a retry, so it is the turn of a new one
  std::map<InodeId, FileJob> jobs_;
  // Derived from jobs_.
  std::set<std::pair<WallMs, InodeId>> by_time_;
  std::map<std::pair<ClientId, std::uint64_t>, InodeId> by_member_;
};

}  // namespace gfs::master
