#include "base/runtime/heap_meter.h"

#include <dlfcn.h>
#include <malloc.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "base/runtime/memory.h"

namespace gfs {

namespace {

constexpr std::chrono::milliseconds kMeasureEvery(20), kLimitsEvery(10'000);
constexpr int kPausePerMeasurement = 200;  // glibc walks its free lists
// The share of a machine that is left to the kernel and a chunkserver.
constexpr std::uint64_t kLeftPercent = 40, kLeftMax = std::uint64_t{2} << 30;

struct HeapSize {
  std::size_t used = 0, mapped = 0;
};

HeapSize heap_size() {
  static const auto of_tcmalloc =
      reinterpret_cast<int (*)(const char*, std::size_t*)>(::dlsym(RTLD_DEFAULT, "MallocExtension_GetNumericProperty"));
  HeapSize heap;
  if (of_tcmalloc != nullptr) {
    of_tcmalloc("generic.current_allocated_bytes", &heap.used);
    of_tcmalloc("generic.heap_size", &heap.mapped);
    return heap;
  }
  const struct mallinfo2 info = ::mallinfo2();
  return {info.uordblks + info.hblkhd, info.arena + info.hblkhd};
}

std::uint64_t page_size() { return static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE)); }

std::uint64_t resident_max() {
  const std::uint64_t machine = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) * page_size();
  return std::min(memory_limit(), machine - std::min(machine / 100 * kLeftPercent, kLeftMax));
}

// The process limits also count stacks and code.
std::uint64_t mapped_max(std::uint64_t heap_mapped) {
  rlimit all{RLIM_INFINITY, RLIM_INFINITY}, data = all;
  (void)::getrlimit(RLIMIT_AS, &all);
  (void)::getrlimit(RLIMIT_DATA, &data);
  if (all.rlim_cur == RLIM_INFINITY && data.rlim_cur == RLIM_INFINITY) return UINT64_MAX;
  std::uint64_t all_pages = 0, data_pages = 0, unused = 0;
  std::ifstream("/proc/self/statm") >> all_pages >> unused >> unused >> unused >> unused >> data_pages;
  const auto left_by = [heap_mapped](std::uint64_t limit, std::uint64_t mapped) {
    return limit - std::min(limit - 1, mapped - std::min(mapped, heap_mapped));
  };
  return std::min(left_by(all.rlim_cur, all_pages * page_size()), left_by(data.rlim_cur, data_pages * page_size()));
}

}  // namespace

HeapUse HeapMeter::measure() {
  const auto begin = std::chrono::steady_clock::now();
  if (begin < next_measurement_) return last_;
  if (begin >= next_limits_) {
    resident_max_ = resident_max();
    next_limits_ = begin + kLimitsEvery;
  }
  const HeapSize heap = heap_size();
  last_ = {heap.used, std::min(resident_max_, mapped_max(heap.mapped))};
  const auto pause = kPausePerMeasurement * (std::chrono::steady_clock::now() - begin);
  next_measurement_ = begin + std::clamp<std::chrono::nanoseconds>(pause, kMeasureEvery, std::chrono::seconds(1));
  return last_;
}

}  // namespace gfs
