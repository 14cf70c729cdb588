// HeapMeter: how much of its heap this process uses, and how large the heap may become.
//
// The limit is the lowest that the machine, the control groups and the process limits allow.
#pragma once

#include <chrono>
#include <cstdint>

namespace gfs {

struct HeapUse {
  std::uint64_t used = 0;
  std::uint64_t limit = 0;  // 0: unknown
};

class HeapMeter {
 public:
  // May be called often: it repeats a recent result.
  HeapUse measure();

 private:
  HeapUse last_;
  std::uint64_t resident_max_ = 0;
  std::chrono::steady_clock::time_point next_measurement_, next_limits_;
};

}  // namespace gfs
