// Job: a record from a GroupConsumer, or a file from a DirectoryConsumer. Each job is settled individually.
//
//   for (client::Job& job : co_await consumer.jobs()) {
//     if (work(job.bytes)) job.done(); else job.again(10s);
//   }
//
// A job that is not settled or extended within its lease is redelivered to another consumer. The consumer reports
// results to the master shortly afterwards, and GroupConsumer::report() waits for that. Only the first call of done(),
// again() or give_back() has an effect.
//
// JobLedger: a consumer's open jobs, and the results that it has yet to report to the master. Pure.
//
// Used on the Filesystem's thread. The consumer outlives its jobs.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "base/runtime/task.h"
#include "bus/messages/client/group.h"
#include "client_cli/client/record_reader.h"

namespace gfs::client {

class JobSource;

// Derives a stable id from a text that identifies a piece of work.
ClientId job_id_of(std::string text);

class Job : public Record {
 public:
  Job(Record record, bus::RecordRange range, std::uint32_t tries, std::uint64_t number, JobSource& consumer,
      ClientId id = {})
      : Record(std::move(record)), tries_(tries), range_(range), number_(number), id_(id), consumer_(&consumer) {}

  // The number of this attempt, starting at 1. Attempts whose consumer died are included.
  std::uint32_t tries() const { return tries_; }
  // An id that is the same in every attempt and consumer. Records that are appended under it (AppendOptions::client)
  // appear only once, even if the job runs twice.
  ClientId id() const { return id_; }
  // The master's time before the first attempt, for AppendOptions::asked_ms in another client; 0: this is the first
  // attempt, or the time is not known.
  std::int64_t since_ms() const;

  // Acknowledges the job. The client's appends are synced first; if some were lost, the job is redelivered.
  void done();
  // The same for a job that has become a dead letter. Its file is not removed, and can be retried.
  void give_up();
  // Reports a failure. The job is redelivered after the pause, which is at most a day.
  void again(Duration pause = 0s);
  // Releases a job that was not started. It is redelivered immediately, and this does not count as an attempt.
  void give_back();
  // Renews the job's lease.
  void extend();

  // Reads the version of the file that this job is for. Use the bytes only if it succeeds. conflict: that version is gone.
  Task<> read_content(std::function<Result<>(const Bytes&)> sink) const;
  // Settles the job after such a conflict. It is redelivered unless the new version has its own job.
  void postpone();

  std::string path;          // of the file, in a group on a directory; otherwise empty
  bus::TakeFiles::Job file;  // the same

 private:
  std::uint32_t tries_;
  bus::RecordRange range_;
  std::uint64_t number_;  // in the consumer's ledger
  ClientId id_;
  JobSource* consumer_;
};

class JobLedger {
 public:
  // Adds a job and returns its number. Overlapping jobs are dropped: their lease expired, or the file was truncated.
  std::uint64_t open(bus::RecordRange range, std::uint32_t tries);
  // Nothing happens if the job is settled already, or lost.
  void settle(std::uint64_t number, bus::SettledRecords settled);
  void extend_all();
  // Releases all jobs for immediate redelivery, when the consumer closes.
  void give_back_all();
  // The results of the jobs so far may be lost: they are redelivered even if they are done.
  void distrust_results();
  // Whether that has happened to a job since the previous call.
  bool take_redone() { return std::exchange(redone_, false); }
  // Notes records that never were a job.
  void note(bus::SettledRecords settled) { notes_[settled.range.from] = settled; }

  // Returns the next report for the master. Adjacent records with the same result are merged into one range.
  std::vector<bus::SettledRecords> report() const;
  // Forgets the results that the master has recorded.
  void reported(const std::vector<bus::SettledRecords>& told);
  bool all_reported() const { return notes_.empty(); }
  void clear() { notes_.clear(); }
  std::size_t size() const { return open_.size(); }

 private:
  struct Open {
    bus::RecordRange range;
    std::uint32_t tries = 0;
    std::uint64_t number = 0;
  };
  std::uint64_t last_number_ = 0;
  std::uint64_t distrusted_ = 0;  // the jobs up to this number
  bool redone_ = false;
  // By the start of their range.
  std::map<std::uint64_t, Open> open_;
  std::map<std::uint64_t, bus::SettledRecords> notes_;
};

}  // namespace gfs::client
