#include "tests/sim/full_disks/space_rules.h"

#include <algorithm>
#include <numeric>

namespace gfs::sim::full_disks {

namespace {

std::uint64_t sum_of(const std::vector<std::uint64_t>& sizes) { return std::reduce(sizes.begin(), sizes.end()); }

}  // namespace

std::uint64_t bytes_that_fit(const std::vector<DiskSizes>& machines, std::uint64_t replicas) {
  std::vector<DiskSizes> usable = machines;
  for (DiskSizes& disks : usable) {
    for (std::uint64_t& size : disks) size -= std::min(size, std::max(size / 10, 4 * kChunk) + kChunk);
  }
  return raw_bytes_that_fit(usable, replicas);
}

// A machine holds at most one replica of each byte.
std::uint64_t raw_bytes_that_fit(const std::vector<DiskSizes>& machines, std::uint64_t replicas) {
  std::uint64_t fits = 0;
  for (std::uint64_t step = std::uint64_t{1} << 50; step > 0; step /= 2) {
    std::uint64_t held = 0;
    for (const DiskSizes& disks : machines) held += std::min(sum_of(disks), fits + step);
    if (held >= replicas * (fits + step)) fits += step;
  }
  return fits;
}

std::uint64_t floor_for_copies(const DiskSizes& disks) { return std::max(sum_of(disks) / 20, 2 * kChunk) / 2; }

bool is_lack_of_space(const Error& error) { return error.text().contains(name_of(Code::no_space)); }

}  // namespace gfs::sim::full_disks
