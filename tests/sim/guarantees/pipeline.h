// Pipeline: a producer that never syncs, workers that store one result for each job, and a follower of the queue.
//
// `jobs`: each record that the queue has kept has exactly one result.
// `follower`: after the cuts that it was told of, the follower has exactly the records of the queue.
#pragma once

#include "tests/sim/guarantees/feature.h"
#include "tests/sim/guarantees/stage.h"

namespace gfs::sim::guarantees {

class Pipeline final : public Feature {
 public:
  explicit Pipeline(Stage& stage) : stage_(stage) {}

  // The producer is added to `tasks`, and ends with the stage. The others continue.
  Task<> start(TaskGroup& tasks) override;
  // After the producer has ended.
  Task<> check() override;
  // A worker dies before it acknowledges its job, and more jobs follow than a chunk stores. `fault` may be empty.
  Task<> check_late_retry(std::function<Task<>()> fault);

 private:
  Task<> produce(client::Filesystem& filesystem);
  Task<> keep_working();
  Task<> work(client::Filesystem& filesystem);
  Task<> follow();
  // Returns the checker and its finding, or empty texts.
  Task<std::pair<std::string, std::string>> compare(client::Filesystem& filesystem);

  Stage& stage_;
  std::uint64_t produced_ = 0;
  std::map<std::uint64_t, std::string> followed_;  // by offset
  TaskGroup tasks_;
};

}  // namespace gfs::sim::guarantees
