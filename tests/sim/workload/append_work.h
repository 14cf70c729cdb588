// AppendWork: a client's operations on append files: it appends records, several in parallel, and reads them back.
//
// Two clients keep their id and numbers over crashes, and first repeat the records of unknown outcome. They send each
// record in a request of its own, so that the repeat is the same request. The last client takes a new id each time, and
// batches its records.
//
// Owned by a Client. One thread.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <vector>

#include "base/random.h"
#include "client_cli/client/filesystem.h"
#include "tests/sim/workload/workload.h"

namespace gfs::sim {

class AppendWork {
 public:
  AppendWork(SimExecutor& world, Shared& shared, int client, Random& choices, client::Filesystem& filesystem)
      : world_(world), shared_(shared), client_(client), choices_(choices), filesystem_(filesystem) {}
  // The outcome of appends under way becomes unknown.
  ~AppendWork();

  Task<> append_some();
  Task<> look();

 private:
  // Leaves the numbers of records of unknown outcome in `undecided`.
  Task<> append_all(std::shared_ptr<client::Appender> appender, std::vector<RecordName> names, std::uint64_t stream);
  Task<> append_one(std::shared_ptr<client::Appender> appender, RecordName name, std::uint64_t stream);
  // False if the sync rightly reports that records were lost.
  Task<bool> sync_records(Task<> sync, std::size_t file);
  Task<bool> lost_a_record(std::size_t file);
  void ended(const RecordName& name, const Result<client::Appended>& result);
  bool keeps_id() const { return client_ + 1 < kClients; }
  std::uint64_t any_size();

  SimExecutor& world_;
  Shared& shared_;
  const int client_;
  Random& choices_;
  client::Filesystem& filesystem_;
  std::set<RecordName> under_way_;
  std::map<RecordName, std::uint64_t> acknowledged_;  // the offsets of the current appender's records
};

// Creates the files before the first fault: those with a policy of their own, and the append files. Each append file
// gets a first record near the end of its first chunk, so that appends soon reach the next chunk.
Task<> prepare_files(SimExecutor& world, Shared& shared, client::Filesystem& filesystem);

}  // namespace gfs::sim
