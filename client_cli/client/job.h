// Job: a record that a GroupConsumer has taken, or a file that a DirectoryConsumer has taken. It is settled by itself.
//
//   for (client::Job& job : co_await consumer.jobs()) {
//     if (work(job.bytes)) job.done(); else job.again(10s);
//   }
//
// If it is not settled or extended within the consumer's lease, another consumer gets it. The consumer tells the master
// a moment later what became of its jobs; GroupConsumer::report() waits for that. Only the first of done(), again() and
// give_back() counts.
//
// JobLedger: the jobs of a consumer, and what the master has to learn of them. Pure.
//
// Used on the Filesystem's thread. The consumer outlives its jobs.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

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

  // 1: nobody has begun it before. Tries whose consumer died count, too.
  std::uint32_t tries() const { return tries_; }
  // The same in every try, whichever consumer has it. What is appended under this id (AppendOptions::client) is there
  // once, though the job may be done twice.
  ClientId id() const { return id_; }
  // The master's time before the first attempt, for AppendOptions::asked_ms in another client; 0: this is the first
  // attempt, or the time is not known.
  std::int64_t since_ms() const;

  // No consumer gets it again. The client's appends are synced first; if some were lost, the job is redelivered.
  void done();
  // It failed: a consumer gets it again after the pause, at most a day.
  void again(Duration pause = 0s);
  // Nobody began it: another consumer gets it at once, and this was no try.
  void give_back();
  // Its lease begins anew.
  void extend();

  std::string path;  // of the file, in a group on a directory; otherwise empty

 private:
  std::uint32_t tries_;
  bus::RecordRange range_;
  std::uint64_t number_;  // in the consumer's ledger
  ClientId id_;
  JobSource* consumer_;
};

class JobLedger {
 public:
  // Gives the job's number. What overlaps it was lost: its lease ended, or the file was cut.
  std::uint64_t open(bus::RecordRange range, std::uint32_t tries);
  // Nothing happens if the job is settled already, or lost.
  void settle(std::uint64_t number, bus::SettledRecords settled);
  void extend_all();
  // The consumer ends: every job goes to another one at once.
  void give_back_all();
  // The results of the jobs so far may be lost: they are redelivered even if they are done.
  void distrust_results();
  // Whether that has happened to a job since the previous call.
  bool take_redone() { return std::exchange(redone_, false); }
  // Notes records that never were a job.
  void note(bus::SettledRecords settled) { notes_[settled.range.from] = settled; }

  // What to tell the master next: neighbours with the same fate are one range.
  std::vector<bus::SettledRecords> report() const;
  // The master knows it.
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
