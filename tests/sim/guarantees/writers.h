// Writers: programs that write and sync files in every way, and outlive the faults; and slow readers of their files.
//
// `durability`: after a successful sync, the file begins with everything that its writer wrote before.
// `reads`: no reader gets a zero, because nobody writes one.
#pragma once

#include "tests/sim/guarantees/stage.h"
#include "tests/sim/mount/system_calls.h"

namespace gfs::sim::guarantees {

class Writers {
 public:
  explicit Writers(Stage& stage);

  void start(TaskGroup& tasks);
  // Reads what was synced up to this time. An error is a violation of `checker`.
  Task<> check(client::Filesystem& filesystem, std::string checker, Instant synced_by);
  // A restore has discarded the syncs of this period.
  void note_restore(Instant from, Instant to);
  std::uint64_t checked() const { return checked_; }
  mounts::SystemCalls& mount() { return calls_; }

 private:
  enum class Way : std::uint8_t { file, appender, by_path, cursor, mount_write, mount_append, mount_sync_append };
  struct Calls {
    std::function<Task<>(std::uint64_t offset, std::string bytes)> write;
    std::function<Task<>()> sync;
  };
  struct Written {
    std::string bytes;
    std::map<Instant, std::size_t> synced;  // the size at each successful sync
  };
  Task<> write_with_library(Way way, client::Filesystem& filesystem);
  Task<> write_with_mount(Way way);
  Task<> write(Way way, std::string name, Calls calls);
  Task<> read_slowly(client::Filesystem& filesystem);
  std::string new_name(Way way);

  Stage& stage_;
  std::map<std::string, Written> files_;
  std::map<Way, std::string> logs_;  // the latest file of each way that leaves no holes
  std::uint64_t names_ = 0, checked_ = 0;

  NodeExecutor node_;
  Random random_;
  std::shared_ptr<bus::Keyring> keys_;
  bus::SimBus bus_;
  mounts::SimKernel kernel_;
  mount::Volume volume_;
  mounts::SystemCalls calls_;
};

}  // namespace gfs::sim::guarantees
