#include "client_cli/cli/commands/log/master_directory.h"

#include "base/disk/posix_disk.h"
#include "base/encoding/hash64.h"
#include "base/runtime/event_loop.h"

namespace gfs::cli {

namespace {

// Runs `work` on the directory. If an error names no server, it gets the directory as its source.
template <class T>
Result<T> run_in(const std::string& directory, const std::function<Task<T>(Disk&)>& work) {
  EventLoop loop;
  PosixDisk::Options options;
  options.create = false;
  options.workers = 1;
  Result<std::unique_ptr<PosixDisk>> disk = PosixDisk::open(directory, loop, options);
  Result<T> result = disk ? loop.run(work(**disk)) : Result<T>(fail(std::move(disk)));
  if (!result && result.error().why.empty()) result.error().why.push_back({directory, name_of(result.error().code)});
  return result;
}

Task<master::LogCut> cut(Disk& disk, std::uint64_t at, bool checkpoints_too, bool sure) {
  // Fails if this is not a master's directory, before it creates the lock file.
  (void)co_await master::load_identity(disk);
  std::unique_ptr<DiskLock> lock = co_await disk.lock("LOCK");
  master::LogCut cut = co_await master::plan_log_cut(disk, at);
  if (!cut.checkpoints.empty() && !checkpoints_too && sure) {
    co_await fail(Code::refused, "{} includes changes after index {}: it must be removed, too (--checkpoints-too)",
                  cut.checkpoints.front(), at);
  }
  if (!sure) co_return cut;
  Random random(Random::seed_from_machine());
  co_await master::cut_log(disk, random, cut);
  co_return cut;
}

}  // namespace

Result<master::LogCut> cut_master_log(const std::string& directory, std::uint64_t at, bool checkpoints_too, bool sure) {
  return run_in<master::LogCut>(directory, [&](Disk& disk) { return cut(disk, at, checkpoints_too, sure); });
}

Result<master::DirectoryView> view_master_directory(const std::string& directory, master::VisitRecord visit) {
  return run_in<master::DirectoryView>(directory,
                                       [&](Disk& disk) { return master::view_directory(disk, std::move(visit)); });
}

Result<DirectoryState> state_of_directory(const std::string& directory) {
  auto state = run_in<master::MasterState>(directory, [](Disk& disk) { return master::replay_directory(disk); });
  if (!state) return fail(std::move(state));
  const std::string text = state->dump();
  return DirectoryState{state->index(), hash64(text.data(), text.size()), state->names().files(),
                        state->names().directories(), state->chunks().size()};
}

}  // namespace gfs::cli
