#include "base/runtime/memory.h"

#include <dlfcn.h>
#include <malloc.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cstring>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "base/runtime/control_group.h"

namespace gfs {

namespace {

struct Mapping {
  std::uintptr_t begin = 0, end = 0;
};

// Returns the read-only file mappings that have no pages modified by the dynamic linker or a debugger.
std::vector<Mapping> unchanged_mappings() {
  std::vector<Mapping> found;
  std::ifstream file("/proc/self/smaps");
  Mapping mapping;
  bool read_only = false;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with("Anonymous:")) read_only = read_only && line.ends_with(" 0 kB");
    if (line.starts_with("Swap:") && read_only && line.ends_with(" 0 kB")) found.push_back(mapping);
    if (line.find(':') < line.find(' ')) continue;  // a statistic, not the header of a mapping
    char dash = 0;
    std::string rights;
    std::istringstream(line) >> std::hex >> mapping.begin >> dash >> mapping.end >> rights;
    read_only = (rights == "r--p" || rights == "r-xp") && line.contains(" /");
  }
  return found;
}

// Returns the heap and the anonymous mappings, or nothing if another thread exists that could write to them.
std::vector<Mapping> heaps_of_one_thread() {
  std::ifstream status("/proc/self/status");
  std::string line;
  while (std::getline(status, line) && !line.starts_with("Threads:")) continue;
  if (line != "Threads:\t1") return {};
  std::vector<Mapping> found;
  for (std::ifstream file("/proc/self/maps"); std::getline(file, line);) {
    Mapping mapping;
    char dash = 0;
    std::string rights, unused, name;
    std::istringstream(line) >> std::hex >> mapping.begin >> dash >> mapping.end >> rights >> unused >> unused >>
        unused >> name;
    if (rights == "rw-p" && (name.empty() || name == "[heap]")) found.push_back(mapping);
  }
  return found;
}

void advise(Mapping pages, int advice) {
  (void)::madvise(std::bit_cast<void*>(pages.begin), pages.end - pages.begin, advice);
}

void release_zeros_of(Mapping mapping) {
  const auto page = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  const auto is_zero = [page](std::uintptr_t at) {
    const char* bytes = std::bit_cast<const char*>(at);
    return bytes[0] == 0 && std::memcmp(bytes, bytes + 1, page - 1) == 0;
  };
  for (std::uintptr_t at = mapping.begin; at < mapping.end; at += page) {
    const std::uintptr_t first = at;
    while (at < mapping.end && is_zero(at)) at += page;
    if (at > first) advise({first, at}, MADV_DONTNEED);
  }
}

}  // namespace

std::uint64_t memory_limit() {
  const auto machine = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE));
  return std::min(machine, control_group_memory_limit());
}

void release_free_memory() {
  constexpr std::size_t at_a_time = std::size_t{128} << 20;  // more would stall the loop
  static const auto tcmalloc_release =
      reinterpret_cast<void (*)(std::size_t)>(::dlsym(RTLD_DEFAULT, "MallocExtension_ReleaseToSystem"));
  if (tcmalloc_release != nullptr) return tcmalloc_release(at_a_time);
  ::malloc_trim(0);
}

void limit_thread_caches() {
  constexpr std::size_t kThreadCachesMax = std::size_t{8} << 20;
  const auto set =
      reinterpret_cast<int (*)(const char*, std::size_t)>(::dlsym(RTLD_DEFAULT, "MallocExtension_SetNumericProperty"));
  if (set != nullptr) (void)set("tcmalloc.max_total_thread_cache_bytes", kThreadCachesMax);
}

void release_zero_pages() {
  constexpr std::size_t kScannedMappingMax = std::size_t{16} << 20;  // larger mappings are not tcmalloc's tables
  if (::dlsym(RTLD_DEFAULT, "MallocExtension_ReleaseToSystem") == nullptr) return;
  for (const Mapping mapping : heaps_of_one_thread()) {
    if (mapping.end - mapping.begin > kScannedMappingMax) continue;
    advise(mapping, MADV_NOHUGEPAGE);  // or the kernel fills the holes again
    release_zeros_of(mapping);
  }
}

void release_start_pages() {
  for (const Mapping mapping : unchanged_mappings()) advise(mapping, MADV_DONTNEED);
}

}  // namespace gfs
