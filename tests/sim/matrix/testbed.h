// Testbed: a site of three machines with known files, and the steps from which the cells of the matrix are built.
//
// Each step advances virtual time until it is done, and reports a failure to the Site. After the first violation, time
// stops, so a sequence of steps needs no checks in between. One thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "tests/sim/matrix/ledger_reader.h"
#include "tests/sim/run.h"
#include "tests/sim/site/operator.h"

namespace gfs::sim::matrix {

// Returns a plan with keys, fast hardware, and so small segments that a few writes create every kind of file.
Plan testbed_plan(std::uint64_t seed);

// After this time, the daemons have durably recorded where their logs and journals end.
inline constexpr Duration kEndsRecorded = 3s;

class Testbed {
 public:
  explicit Testbed(Plan plan);

  // Creates the cluster and the first files.
  void set_up();
  void run(const std::string& what, Task<> task);
  // Starts the task in the background. finish() waits for all such tasks.
  void begin(const std::string& what, Task<> task);
  void finish();
  void wait(Duration time);
  // Returns whether `done` became true within `limit`.
  bool wait_until(const std::function<bool()>& done, Duration limit);
  // Reads all replicas in the background from now on.
  void keep_reading(Duration pause);
  void cut_all_power();
  // `group`: the only machine that has power acknowledges no change.
  void expect_no_quorum();
  // Waits for three voters, health OK and three readable replicas of every file. The error says what is missing.
  Result<> wait_for_health();
  // `health` and `durability`: the same as a check, and a new client reads all files.
  void expect_health();
  void expect_files();

  bool failed() const { return !site_.violations().empty(); }
  RunResult result(std::string counts);
  Site& site() { return site_; }
  Random& random() { return operator_.random; }
  client::Filesystem& admin() { return reading_->filesystem; }
  LedgerWriter& writer() { return *writer_; }
  LedgerReader& reader() { return *reader_; }
  // Returns the machine at this distance from that of the leader, in a circle.
  Machine& after_leader(std::size_t distance);

 private:
  std::unique_ptr<ClientProcess> new_client(const std::string& host, Duration deadline);
  Task<> read_forever(Duration pause);
  Task<> check_health();

  const Plan plan_;
  SimExecutor world_;
  bus::SimNetwork network_;
  Site site_;
  Users users_;
  Operator operator_;
  std::unique_ptr<ClientProcess> writing_, reading_;
  std::unique_ptr<LedgerWriter> writer_;
  std::unique_ptr<LedgerReader> reader_;
  TaskGroup steps_, reads_;
};

}  // namespace gfs::sim::matrix
