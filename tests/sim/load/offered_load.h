// OfferedLoad: runs the jobs and the repair of a LoadPlan, and records their failures and the data that they stored.
//
// A job ends at its first error, and is not retried. The cluster and the plan outlive this object. One thread.
#pragma once

#include <string>
#include <vector>

#include "tests/sim/load/extents.h"
#include "tests/sim/load/load_plan.h"

namespace gfs::sim {

class OfferedLoad {
 public:
  // Adds the plan's clients to the cluster, which must have started.
  OfferedLoad(LoadCluster& cluster, const LoadPlan& plan);

  // Creates the files that will be read or repaired, without overloading the cluster.
  Task<> prepare();
  // Starts the repair, and ends when all jobs have ended.
  Task<> offer();
  Task<> wait_for_repair();

  const std::vector<client::Filesystem*>& clients() const { return clients_; }
  const std::vector<std::string>& failures() const { return failures_; }
  const std::vector<Extent>& acknowledged() const { return acknowledged_; }
  // As in WireUse.
  std::uint64_t operations() const { return operations_; }
  std::uint64_t records() const { return records_; }

 private:
  Task<> run_job(std::size_t number, Duration delay);
  Task<> append_records(client::Filesystem& filesystem, LoadPlan::Client job);
  Task<> append_record(client::Appender& appender, std::uint64_t size);
  Task<> create_files(std::vector<Extent>& files, std::uint64_t size, std::uint32_t replicas);
  Extent new_file(std::uint64_t size);

  LoadCluster& cluster_;
  const LoadPlan& plan_;
  Random random_;
  std::vector<client::Filesystem*> clients_;
  std::vector<Extent> to_read_, to_repair_, acknowledged_;
  std::vector<std::string> failures_;
  std::uint64_t last_pattern_ = 0, operations_ = 0, records_ = 0;
};

}  // namespace gfs::sim
