// Writers: runs the programs, and divides the space among them.
//
// One thread.
#pragma once

#include <memory>
#include <vector>

#include "tests/sim/full_disks/camera.h"
#include "tests/sim/full_disks/small_writers.h"

namespace gfs::sim::full_disks {

class Writers {
 public:
  explicit Writers(Operator& op);

  // Raises the cameras' budgets until the disks are `share` full with three replicas, as far as bytes_that_fit() allows.
  Task<> fill(double share);
  // Waits until every program has ended its round. The programs are paused at first.
  Task<> pause();
  void resume() { paused_ = false; }
  void begin_burst() { status_->begin_burst(); }
  // Removes some clips, which the cameras replace later. Call it in a pause.
  Task<> remove_clips();
  // `durability`: every live file has its acknowledged content. Call it in a pause.
  Task<> read_back();

  const LiveFiles& files() const { return files_; }
  // Returns the most bytes that the live files can have.
  std::uint64_t budget() const;
  std::uint64_t written() const;

 private:
  template <class Kind, class... Options>
  Kind* add(std::string name, Options... options);
  Task<> run(Program& program);

  Operator& op_;
  LiveFiles files_;
  std::vector<std::unique_ptr<Program>> programs_;
  std::vector<Camera*> cameras_;  // that share the space
  StatusFile* status_ = nullptr;
  bool paused_ = true;
  int busy_ = 0;  // programs within a round
  TaskGroup tasks_;
};

}  // namespace gfs::sim::full_disks
