#include "base/runtime/memory.h"

#include <dlfcn.h>
#include <malloc.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

namespace gfs {

namespace {

struct Mapping {
  std::uintptr_t begin = 0, end = 0;
};

// Those of files that cannot be written, and never were: not by the linker, and not by a debugger.
std::vector<Mapping> unchanged_mappings() {
  std::vector<Mapping> found;
  std::ifstream file("/proc/self/smaps");
  Mapping mapping;
  bool read_only = false;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with("Anonymous:")) read_only = read_only && line.ends_with(" 0 kB");
    if (line.starts_with("Swap:") && read_only && line.ends_with(" 0 kB")) found.push_back(mapping);
    if (line.find(':') < line.find(' ')) continue;  // a figure, not the head of a mapping
    char dash = 0;
    std::string rights;
    std::istringstream(line) >> std::hex >> mapping.begin >> dash >> mapping.end >> rights;
    read_only = (rights == "r--p" || rights == "r-xp") && line.contains(" /");
  }
  return found;
}

}  // namespace

std::uint64_t memory_limit() {
  auto least = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE));
  std::ifstream groups("/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    if (!line.starts_with("0::")) continue;
    std::filesystem::path folder = "/sys/fs/cgroup";
    for (const std::filesystem::path& part : std::filesystem::path("." + line.substr(3))) {
      folder /= part;
      if (std::uint64_t limit = 0; std::ifstream(folder / "memory.max") >> limit) least = std::min(least, limit);
    }
  }
  return least;
}

void release_free_memory() {
  constexpr std::size_t at_a_time = std::size_t{128} << 20;  // more would stall the loop
  static const auto of_tcmalloc =
      reinterpret_cast<void (*)(std::size_t)>(::dlsym(RTLD_DEFAULT, "MallocExtension_ReleaseToSystem"));
  if (of_tcmalloc != nullptr) return of_tcmalloc(at_a_time);
  ::malloc_trim(0);
}

void release_start_pages() {
  for (const auto [begin, end] : unchanged_mappings())
    (void)::madvise(std::bit_cast<void*>(begin), end - begin, MADV_DONTNEED);
}

}  // namespace gfs
