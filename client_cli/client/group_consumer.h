// GroupConsumer: one of several consumers that share the records of a file. Each record goes to one of them.
//
//   GroupConsumer consumer(filesystem, "/queue", {.group = "workers"});
//   while (true) {
//     std::vector<Record> records = co_await consumer.next();
//     ...                                   // process them
//     co_await consumer.acknowledge();
//   }
//
// Or each record by itself, which is then a Job with its own lease and number of tries (client_cli/client/job.h):
//
//     for (Job& job : co_await consumer.jobs()) ...
//
// Delivery is at least once: records that a consumer does not acknowledge within its lease, because it died or lost its
// connection, go to another one. A consumer renews the lease of what next() gave by itself. Consumers may come and go
// at any time; the master remembers which records are done (bus/messages/client/group.h). Ranges and job ids
// come from the addresses of records, so they are the same in every release.
//
// Used on the Filesystem's thread. One call of next(), acknowledge(), jobs() and leave() at a time. The Filesystem
// outlives it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/runtime/task_group.h"
#include "bus/messages/client/group.h"
#include "client_cli/client/follow.h"
#include "client_cli/client/job_source.h"

namespace gfs::client {

class GroupConsumer : public JobSource {
 public:
  GroupConsumer(Filesystem& filesystem, std::string path, GroupSettings settings);
  ~GroupConsumer() override { tasks().cancel(); }

  // Waits for the next records of this consumer, at most `most`; but records that another consumer left come together,
  // as that one had taken them. not_found: the file was removed.
  Task<std::vector<Record>> next(std::size_t most = SIZE_MAX);
  // All records that next() gave are done: no consumer gets them again. The client's appends are synced first.
  // io_error: some of those were lost, so the records are redelivered.
  Task<> acknowledge();

  Task<> leave() override;

 private:
  // Records of one range that this consumer has.
  struct Taken {
    bus::RecordRange range;
    std::uint32_t tries = 1;
    std::vector<Record> records;
    std::int64_t since_ms = 0;
  };
  enum class As : std::uint8_t { records, jobs };

  Task<std::vector<Job>> take_jobs(std::size_t most) override;
  Task<> send_report() override;
  ClientId job_id(std::uint64_t address) const;
  // Appends of this client were lost, so the records of next() so far are redelivered.
  void redeliver_records();
  Task<> begin();
  Task<Taken> some(std::size_t most, As as);
  // One request at a time.
  Task<bus::TakeRecords::Reply> ask(bus::RecordRange range, std::uint32_t tries, bool watch = false);
  // Reports finished ranges, and takes `range` if it is still free. `tries`: as in bus::TakeRecords.
  Task<bus::TakeRecords::Reply> take(bus::RecordRange range, std::uint32_t tries = 0, bool watch = false);
  // Takes a range that another consumer left, or the first records of it. Nothing: another one was faster. Empty: it
  // cannot be read at the moment.
  Task<std::optional<Taken>> take_over(bus::RecordRange range, std::size_t most, As as);
  // The first records of a range, at most `most`.
  Task<std::vector<Record>> read(bus::RecordRange range, std::size_t most);
  // Up to `most` records from the frontier on; empty if there are none yet.
  Task<std::vector<Record>> read_new(std::uint64_t frontier, std::size_t most);
  Task<> wait(std::uint64_t over_ms);
  Task<> stand_by();
  Task<> renew();

  std::unique_ptr<RecordFollower> reader_;  // after begin()
  std::optional<std::uint64_t> read_to_;    // the reader's position, if it is known
  std::uint64_t generation_ = 0;            // of the group, in the master's latest answer
  std::uint64_t repeats_to_ = 0;            // these two are from the same answer
  std::int64_t repeats_since_ms_ = 0;
  std::vector<bus::RecordRange> held_;         // given by next(), not acknowledged
  std::vector<bus::RecordRange> done_;         // finished ranges that the master does not know of yet
  std::optional<bus::SettledRecords> taking_;  // perhaps this consumer's already, but not given to the caller yet
  bool new_first_ = false;                     // the latest records came again: now it is the turn of new ones
  bus::Stamp loss_stamp_ = 0;                  // of the queue, before the reader got its bytes
  bool redone_ = false;                        // records of next() are redelivered because appends were lost
  Semaphore turn_{1};
};

}  // namespace gfs::client
