// SharedLog: a file to which all mounts and the ordinary client append (checker `append`).
//
// Each record must be whole, appear once and in its writer's order, and be present if it was synced before the open.
// These appends are raw, so the log must refuse a framed record.
#pragma once

#include "tests/sim/mount/mount_process.h"

namespace gfs::sim::mounts {

class SharedLog {
 public:
  static inline const std::string kPath = "log";

  SharedLog(Scene& scene, std::uint64_t seed) : scene_(scene), random_(seed) {}

  Task<> round(MountProcess& process);
  Task<> client_round();
  Task<> check_from_outside();
  std::size_t records() const { return records_.size(); }

 private:
  struct Record {
    std::size_t writer = 0;  // the id of the first record of its round
    std::size_t size = 0;
    std::optional<Instant> synced = {};
  };

  // Returns the id of a new record, and adds it to those of its writer.
  std::size_t add(std::vector<std::size_t>& written);
  std::string bytes_of(std::size_t id) const;
  void mark_synced(const std::vector<std::size_t>& written);
  void check(const std::string& reader, std::string_view content, Instant opened);

  Scene& scene_;
  Random random_;
  std::vector<Record> records_;  // by id
};

}  // namespace gfs::sim::mounts
