// MountProcess: one life of gfs-mount, with its kernel and the programs that use it.
//
// Destroying it is a crash of the machine. Destroy it from within a task, so that no other task runs meanwhile.
#pragma once

#include <array>

#include "tests/sim/mount/scene.h"
#include "tests/sim/mount/system_calls.h"

namespace gfs::sim::mounts {

class MountProcess {
 public:
  MountProcess(Scene& scene, int number, std::uint64_t life);

  // Starts a program that repeats `round` until the scene stops, and is sometimes killed in the middle of one. An error
  // of a round is a violation of `checker`, except for EIO on a mount that was fenced.
  void run(std::string checker, Duration pause, std::function<Task<>(MountProcess&)> round);
  // Starts a program whose result does not matter.
  void run_once(Task<> program) { programs_.spawn(std::move(program)); }
  Task<> programs_ended() { return programs_.idle(); }
  Task<> unmount();
  // Stops the machine, and lets it continue.
  void pause();
  void resume(bool timers_first);
  // Observes the term of the session in the mount's requests. It rises when the mount is fenced.
  void saw_term(std::uint64_t term);
  void note(const std::string& what) const { scene_.note(host, what); }

  const int number;
  const std::string host;
  const std::string mountpoint;  // differs in each life
  NodeExecutor node;
  Random random;

 private:
  mount::Settings settings();
  Task<> repeat(std::string checker, Duration pause, std::function<Task<>(MountProcess&)> round);
  Task<bool> was_fenced(Instant since);
  Task<> reclaim_memory();

  Scene& scene_;
  std::shared_ptr<bus::Keyring> keys_;
  bus::SimBus bus_;
  std::uint64_t term_ = 1;
  std::optional<Instant> fenced_at_;

 public:
  SimKernel kernel;
  mount::Volume volume;
  SystemCalls calls;
  std::map<std::string, OpenFile> kept_open;  // by path; they stay open until the end
  OpenFile removed_file;                      // stays open, too, but has no name

 private:
  TaskGroup programs_, background_;
};

// Null: the machine is down.
using Mounts = std::array<std::unique_ptr<MountProcess>, kMounts>;

}  // namespace gfs::sim::mounts
