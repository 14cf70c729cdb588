// InPlaceWriters: programs on a mount of the source that keep their files open.
//
// One rewrites the whole file kRewritten slowly. The other
// commits transactions to kDatabase as SQLite does with a rollback journal: it stores the old generation in the journal,
// writes the next one to both ends of the file, and removes the journal.
#pragma once

#include "tests/sim/mirror/sides.h"
#include "tests/sim/mount/system_calls.h"

namespace gfs::sim {

inline const std::string kRewritten = "w0", kDatabase = "b0", kDatabaseJournal = "b0-journal";

// Returns why no crash could have left these bytes in the database and its journal, or "".
std::string why_not_recoverable(std::string_view database, std::string_view journal);

// Destroy it from within a task.
class InPlaceWriters {
 public:
  InPlaceWriters(Side& source, std::uint64_t seed);

  // Both run until `stopping` is set.
  Task<> rewrite();
  Task<> commit();

  bool stopping = false;
  Semaphore turns{2};  // each program holds one while it changes its files

 private:
  Task<> rewrite_once();
  Task<> fill(mounts::Descriptor& file, std::string bytes, std::uint64_t pieces);
  Task<> commit_some();
  Task<> commit_one(mounts::Descriptor& database, std::uint64_t generation);

  Side& source_;
  NodeExecutor node_;
  Random random_;
  const std::uint64_t database_size_;
  std::uint64_t last_id_ = std::uint64_t{1} << 40;
  std::shared_ptr<bus::Keyring> keys_;
  bus::SimBus bus_;
  mounts::SimKernel kernel_;
  mount::Volume volume_;
  mounts::SystemCalls calls_;
};

}  // namespace gfs::sim
