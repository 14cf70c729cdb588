// SpeedProbe: measures the speed of up to four clients with a light load, one operation at a time.
//
// The clients outlive it. One thread.
#pragma once

#include <cstdint>
#include <vector>

#include "client_cli/client/filesystem.h"
#include "tests/sim/checkers/load/recovery.h"

namespace gfs::sim {

class SpeedProbe {
 public:
  // `write_rate` is the expected throughput, and determines the size of the large transfers.
  SpeedProbe(Executor& clock, std::vector<client::Filesystem*> clients, std::uint64_t write_rate);

  // Each client appends a record, and stores and reads a small and a large file.
  Task<ClientSpeed> measure();
  // Measures until the speed is back or kSpeedReturnsWithin has passed, and returns the last measurement.
  Task<ClientSpeed> wait_for(ClientSpeed former);

 private:
  Task<> store_and_read(client::Filesystem& filesystem, std::uint64_t size);

  Executor& clock_;
  const std::vector<client::Filesystem*> clients_;
  const std::uint64_t large_size_;
  std::uint64_t files_ = 0;
};

}  // namespace gfs::sim
