// Program: a writer that removes as much as it writes. It works in short rounds, between which it can be paused.
//
// Owned by Writers. One thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "tests/sim/full_disks/live_files.h"
#include "tests/sim/full_disks/space_rules.h"
#include "tests/sim/site/operator.h"

namespace gfs::sim::full_disks {

// Returns the disks of the chunkservers that the operator has neither written off nor begun to remove.
std::vector<DiskSizes> remaining_disks(const Site& site, const Daemon* without = nullptr);

class Program {
 public:
  // `name` is also its directory below the root.
  Program(Operator& op, LiveFiles& files, std::string name);
  virtual ~Program() = default;

  // Creates its directory, with the policy.
  Task<> install();
  // Does one round, and returns the time until the next. Afterwards the live files are as the cluster must have them.
  virtual Task<Duration> round() = 0;
  // Returns the most bytes that its files can have.
  virtual std::uint64_t budget() const = 0;

  std::uint64_t written() const { return written_; }

 protected:
  using Step = std::function<Task<>()>;

  // Runs the step once. The checker `space` judges its failure.
  Task<> attempt(std::string what, Step step);
  // Repeats an idempotent step until it succeeds.
  Task<> insist(std::string what, Step step);
  Task<> remove(std::string path);
  // Removes a file and replaces it, and leaves nothing. Until an area has such turnover, health rightly reports the
  // early purge of its trash.
  Task<> begin_turnover(std::uint64_t size);
  std::string draw_bytes(std::uint64_t size);
  std::string next_path() { return fmt::format("{}/{}", directory_, ++paths_); }
  client::Filesystem& filesystem() { return client_->filesystem; }

  const std::string directory_;
  LiveFiles& files_;
  Random random_;
  bus::Policy policy_;

 private:
  // Whether the policy demands three replicas, for which the running machines have no room.
  bool demands_too_much() const;

  Operator& op_;
  const std::unique_ptr<ClientProcess> client_;
  std::uint64_t paths_ = 0, written_ = 0;
};

}  // namespace gfs::sim::full_disks
