// Quarantines: a view of the quarantine of all disks, with the interface of Quarantine.
#pragma once

#include <optional>
#include <vector>

#include "chunkserver/store/quarantine.h"

namespace gfs::chunkserver {

class Quarantines {
 public:
  explicit Quarantines(std::vector<const Quarantine*> parts) : parts_(std::move(parts)) {}
  std::optional<Quarantined> newest(ChunkHandle handle) const;
  std::vector<Quarantined> page(ChunkHandle after, Lsn after_lsn, std::size_t limit) const;
  bool any_older_than(WallMs before) const;
  std::size_t size() const;
  std::uint64_t bytes() const;
  WallMs oldest() const;

 private:
  std::vector<const Quarantine*> parts_;
};

}  // namespace gfs::chunkserver
