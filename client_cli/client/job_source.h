// JobSource: one member of a consumer group, as far as groups on files and on directories agree. It keeps the member's
// jobs, reports what became of them, and makes their results durable first.
//
// Used on the Filesystem's thread. The Filesystem outlives it, and it outlives its jobs.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/runtime/task_group.h"
#include "client_cli/client/filesystem.h"
#include "client_cli/client/job.h"

namespace gfs::client {

struct GroupSettings {
  std::string group;
  Duration lease = 30s;              // a dead consumer's records go to another one after this time
  std::size_t records = 256;         // taken at a time, at most
  std::size_t bytes = 1 << 20;       // of the records taken at a time, at most; but always one record
  UnframedHandler on_unframed = {};  // by default, bytes that are not records are logged as a warning
  std::string match = {};            // directories: a shell pattern for the names of the files that are jobs
  bool from_now = false;             // directories: a new group leaves out the files that already exist
  bus::GroupRules rules = {};        // directories; `match` counts as their last pattern
  bool remove = false;  // directories: removes a file when all groups have processed it, unless it has changed
  std::function<void(const std::string&)> warn = {};  // by default, warnings are logged
  std::int64_t due_ms = bus::kKeepDue;                // as in bus::ReportWorker

  bool needs_directory() const { return !match.empty() || from_now || remove || rules != bus::GroupRules(); }
};

class JobSource {
 public:
  JobSource(const JobSource&) = delete;
  JobSource& operator=(const JobSource&) = delete;
  virtual ~JobSource() = default;

  // Waits for the next jobs; at most `most`. One that may have been begun before comes alone: if it ends its consumer,
  // no other job is counted as tried.
  Task<std::vector<Job>> jobs(std::size_t most = SIZE_MAX) { return take_jobs(most); }
  // Renews the leases of all jobs.
  void extend_jobs();
  // Done when the master knows what became of the jobs so far. io_error: jobs that were done are redelivered,
  // because appends of this client were lost.
  Task<> report();
  std::size_t open_jobs() const { return ledger_.size(); }
  // Before the consumer ends: other consumers get at once what is neither acknowledged nor settled. Cancel other calls
  // first.
  virtual Task<> leave() = 0;
  // The consumer is about to leave because of a failure, so health must not take that for a clean stop.
  void note_failure() { has_failed_ = true; }

 protected:
  // The part of a request that acknowledges work.
  struct Report {
    std::vector<bus::SettledRecords> settled;
    std::uint64_t epoch = 0;
  };

  JobSource(Filesystem& filesystem, std::string path, GroupSettings settings);

  Filesystem& filesystem() const { return filesystem_; }
  const GroupSettings& settings() const { return settings_; }
  const std::string& path() const { return path_; }
  ClientId member() const { return member_; }
  JobLedger& ledger() { return ledger_; }
  // They use the subclass, so its destructor must cancel them.
  TaskGroup& tasks() { return tasks_; }

  // `since_ms`: a time before the earlier attempts of the job; 0: there were none.
  Job open_job(Record record, bus::RecordRange range, std::uint32_t tries, ClientId id, std::int64_t since_ms);
  // Syncs the client's appends if the report, or the rest of the request, acknowledges work. Nothing: appends were
  // lost, so the work so far must be redelivered; prepare the request again.
  Task<std::optional<Report>> prepare_report(bool acknowledges_more);
  // Whether a request with this report must be prepared again after this error.
  Task<bool> must_repeat(Error error, std::uint64_t epoch);
  Task<> report_all();
  void report_later();
  Result<> check_redone(bool redone) const;
  // Returns false if the time is over first.
  Task<bool> wait_for_turn(InodeId inode, Duration longest);
  // From now on the master knows that this member runs, so it reports a member that vanishes. The group must exist.
  void announce_running(InodeId inode);
  // Lets the master wake another member at once, and tells it how this one has ended. Errors are ignored.
  Task<> announce_leaving(InodeId inode);

 private:
  friend class Job;

  virtual Task<std::vector<Job>> take_jobs(std::size_t most) = 0;
  // Sends one request with a report.
  virtual Task<> send_report() = 0;

  void settle(std::uint64_t job, bus::SettledRecords settled);
  Task<> report_soon();
  Task<> report_running(InodeId inode);

  // Set once.
  Filesystem& filesystem_;
  const GroupSettings settings_;
  const ClientId member_;
  const std::string path_;

  // State.
  JobLedger ledger_;
  bool reporting_ = false;
  std::uint64_t losses_;  // of appends, as far as they are dealt with
  bool has_announced_ = false;
  bool has_failed_ = false;
  TaskGroup announcing_;
  TaskGroup tasks_;
};

}  // namespace gfs::client
