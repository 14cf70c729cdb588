// Counters: numbers in files, which all mounts raise under locks (checker `locks`).
//
// An increment counts once its file has been synced or closed. No two such increments may yield the same number, and
// the holder of a lock must never read less than the highest of them.
#pragma once

#include <set>

#include "tests/sim/mount/mount_process.h"

namespace gfs::sim::mounts {

class Counters {
 public:
  Counters(Scene& scene, std::uint64_t seed) : scene_(scene), random_(seed) {}

  Task<> create();
  Task<> round(MountProcess& process);
  Task<> check_from_outside();
  std::size_t increments() const;

 private:
  struct Counter {
    std::string path;
    std::uint64_t offset = 0;
    bus::FileLock lock;
    std::set<std::uint64_t> reached = {};
  };

  Task<> acquire(MountProcess& process, Descriptor& file, bus::FileLock lock);
  // Returns the number in `bytes`.
  std::uint64_t check(const std::string& reader, const Counter& counter, std::string_view bytes);
  void confirm(Counter& counter, std::vector<std::uint64_t>& numbers);

  Scene& scene_;
  Random random_;
  // Two of them share a page, so that mounts change one file at the same time.
  std::vector<Counter> counters_ = {{"ranges", 0, {.begin = 0, .end = 8}},
                                    {"ranges", 100, {.begin = 100, .end = 108}},
                                    {"whole", 0, {.flock = true}}};
};

}  // namespace gfs::sim::mounts
