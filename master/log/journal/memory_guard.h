// MemoryGuard: keeps the state within the memory of the smallest master.
//
//   70 %   health warns
//   75 %   the oldest items of the trash are deleted early
//   80 %   ops that add names or chunks are refused; the rest is for checkpoints, requests and fragmentation
//
// All masters hold the same state, and each must be able to lead. So the leader's use is compared with the lowest limit.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>

#include "base/result.h"
#include "base/runtime/heap_meter.h"
#include "base/units.h"

namespace gfs::master {

class MemoryGuard {
 public:
  explicit MemoryGuard(std::function<HeapUse()> measure) : measure_(std::move(measure)) {}

  bool is_nearly_full() const { return exceeds(measure_(), 70); }
  bool needs_trash() const { return exceeds(measure_(), 75); }
  bool is_full() const { return exceeds(measure_(), kFullPercent); }

  // no_space.
  Result<> check_growth(std::uint64_t bytes) const {
    if (bytes == 0) return {};
    const HeapUse heap = measure_();
    if (!exceeds({heap.used + bytes, heap.limit}, kFullPercent)) return {};
    return with_advice(
        "remove files or snapshots and run `trash purge`, or give the masters more memory",
        fail(Code::no_space,
             "the masters have no memory for this change: {} are in use, and the smallest master allows {}. Remove "
             "files or snapshots, or add memory",
             format_size(heap.used), format_size(heap.limit / 100 * kFullPercent)));
  }

 private:
  static constexpr std::uint64_t kFullPercent = 80;

  static bool exceeds(HeapUse heap, std::uint64_t percent) {
    return heap.limit > 0 && heap.used > heap.limit / 100 * percent;
  }

  const std::function<HeapUse()> measure_;
};

}  // namespace gfs::master
