#include "client_cli/transfer/jobs.h"

#include <algorithm>

#include "client_cli/client/cluster/retry_policy.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/io/unsynced_writes.h"

namespace gfs::transfer {

namespace {

// The limit for all transfers of a tree together. A single file has a window of 8 MiB.
constexpr std::uint64_t kBytesInFlight = 32 << 20;
constexpr std::uint64_t kBytesPerFile = 8 << 20;
constexpr std::uint64_t kUnavailableMax = 16;
// The size of a group that is synced together. It is large enough to amortize the sync, and small enough for the
// process's limit on open files.
constexpr std::size_t kGroupFiles = 512;
constexpr std::uint64_t kGroupBytes = 1 << 30;

bool is_local(const Error& error) { return !error.why.empty() && error.why.back().server == kThisMachine; }

struct State {
  Host& host;
  const std::string_view verb;
  std::vector<FileJob> jobs;
  JobsDone& done;
  std::vector<std::pair<Error, std::string>> failures;  // each with its advice
  std::vector<std::string> warnings;
  std::uint64_t not_tried = 0;
  Semaphore bytes{kBytesInFlight};

  void fail(Error error) {
    done.note_failure(error.code);
    if (client::is_temporary(error.code)) ++done.unavailable;
    std::string advice;
    if (error.code == Code::no_space && is_local(error)) {
      if (std::exchange(done.disk_full, true)) return;  // report it once, although other running jobs fail too
      advice = "free some space on this machine's disk, or choose another disk";
    }
    failures.push_back({std::move(error), std::move(advice)});
  }
};

Task<> run_job(State& state, Filesystem& filesystem, std::size_t index) {
  FileJob& job = state.jobs[index];
  if (state.done.halted()) {
    state.done.note_failure(Code::unavailable);
    ++state.not_tried;
    co_return;
  }
  std::uint64_t weight = std::clamp<std::uint64_t>(job.size, 1, kBytesPerFile);
  Semaphore::Held held = co_await state.bytes.take(weight);
  Result<Moved> moved = co_await job.work(filesystem).outcome();
  if (!moved) co_return state.fail(std::move(moved).error());
  state.done.files += moved->files;
  state.done.bytes += moved->bytes;
  if (!moved->warning.empty()) state.warnings.push_back(job.name + " " + moved->warning);
  for (Error& error : moved->failures) state.fail(std::move(error));
  if (moved->doubt.empty()) co_return;
  state.done.note_failure(Code::conflict);
  Error error{
      Code::conflict, fmt::format("{} {}", job.name, moved->doubt), {{std::string(kThisMachine), "the file changed"}}};
  state.failures.push_back({std::move(error), fmt::format("{} -f it again when nothing writes to it", state.verb)});
}

std::size_t end_of_group(const std::vector<FileJob>& jobs, std::size_t first) {
  std::uint64_t bytes = 0;
  std::size_t after = first;
  while (after < jobs.size() && after - first < kGroupFiles && bytes < kGroupBytes) bytes += jobs[after++].size;
  return after;
}

}  // namespace

Task<> for_each(std::size_t count, std::size_t limit, std::function<Task<>(std::size_t)> work) {
  std::size_t next = 0;
  const auto worker = [&]() -> Task<> {
    while (next < count) (void)co_await work(next++).outcome();
  };
  std::vector<Task<>> workers;
  for (std::size_t i = 0; i < std::min(count, limit); ++i) workers.push_back(worker());
  co_await all_of<void>(std::move(workers));
}

bool JobsDone::halted() const { return disk_full || unavailable >= kUnavailableMax; }

Result<> run_jobs(Host& host, std::string_view verb, std::vector<FileJob> jobs, JobsDone& done, const Settle& settle) {
  State state{host, verb, std::move(jobs), done};
  Result<> ran;
  for (std::size_t first = 0; ran && first < state.jobs.size();) {
    const std::size_t after = settle ? end_of_group(state.jobs, first) : state.jobs.size();
    ran = host.run<void>([&](Filesystem& filesystem) {
      return for_each(after - first, kInFlight,
                      [&](std::size_t index) { return run_job(state, filesystem, first + index); });
    });
    first = after;
    if (!settle) continue;
    for (auto& [name, error] : settle()) {
      --done.files;
      state.fail(std::move(error));
    }
  }
  for (const auto& [error, advice] : state.failures) host.failed(verb, error, advice);
  for (const std::string& warning : state.warnings) host.warn(warning);
  if (!ran) return ran;
  if (state.not_tried > 0) {
    host.warn(fmt::format("{} more were not tried: {}", state.not_tried,
                          done.disk_full ? "this machine's disk is full" : "the cluster is not available"));
  }
  return {};
}

Task<> RestoreCheck::run(Filesystem& filesystem) {
  Result<std::uint64_t> asked = co_await client::ask_epoch(filesystem.parts().context).outcome();
  if (!asked && epoch_ != 0 && outcome_of(asked.error().code) != Outcome::may_have_happened)
    asked.error().code = Code::lost_link;  // the files may well be there
  const std::uint64_t now = co_await std::move(asked);
  if (epoch_ == 0) epoch_ = now;
  if (now > epoch_)
    co_await fail(Code::io_error, "the master was restored during the copy, and may have lost files; copy them again");
}

}  // namespace gfs::transfer
