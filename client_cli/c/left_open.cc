#include "client_cli/c/left_open.h"

#include <pthread.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <future>
#include <map>
#include <mutex>
#include <set>
#include <thread>
#include <utility>
#include <vector>

namespace gfs::c {

namespace {

using client::Filesystem;
using Step = WrittenFile::Step;

constexpr Duration kCleanupTime = 2s;  // the program may be failing because the cluster is down
constexpr std::size_t kMessagesMax = 20;
constexpr int kOnlyAtFreePath = 2;  // for gfs_file_store_at_exit()

enum class Ending : std::uint8_t { succeeded, failed, unknown };  // of the program

struct Tracked : WrittenFile {
  std::uint64_t number = 0;  // rises with each open
  bool stores_at_exit = true;
  bool replaces_at_exit = true;
  bool has_lost_write = false;  // after the end of the process closed it; not yet reported
  gfs_file* left = nullptr;     // the handle, once the program has lost it
  std::optional<Result<>> at_exit = {};

  bool has_place_of(const Tracked& other) const { return cluster == other.cluster && path == other.path; }
};

struct Files {
  std::map<const gfs_file*, Tracked> open;
  std::uint64_t opened = 0;
  std::vector<std::string> messages;  // for the end of the process
  bool has_lost_data = false;
  std::thread::id exiting;  // the thread that runs the exit handlers, once ours has run
};

// Never destroyed, because other threads may still open and close files while the process exits.
constinit std::mutex files_mutex;
constinit Files* files = nullptr;

void note_unstored_locked(const WrittenFile& file, const Error& why) {
  files->has_lost_data = files->has_lost_data || why.code != Code::cancelled;
  if (files->messages.size() < kMessagesMax)
    files->messages.push_back(fmt::format("gfs: {} was left open, and was not stored: {}\n", file.path, why.message));
}

void note_unstored(const WrittenFile& file, const Error& why) {
  const std::lock_guard lock(files_mutex);
  note_unstored_locked(file, why);
}

// `cancelled` marks a replacement that is discarded on purpose. Any other code fails the program.
Task<> discard(Filesystem& filesystem, WrittenFile file, std::string why, Code code = Code::cancelled) {
  Executor& executor = filesystem.executor();
  Task<> dropping = file.perform(filesystem, Step::drop);
  (void)co_await with_deadline(executor, executor.now() + kCleanupTime, "", std::move(dropping)).outcome();
  co_await fail(code, "{}", why);
}

// A late close must not undo what has happened to the path since, as it would not on a local disk.
Task<> publish(Filesystem& filesystem, WrittenFile file) {
  constexpr const char* kOvertaken = "its path was replaced or removed meanwhile";
  if (file.replaced == InodeId()) {
    Result<> created = co_await file.perform(filesystem, Step::create).outcome();
    if (!created && created.error().code == Code::already_exists) co_await fail(Code::cancelled, "{}", kOvertaken);
    co_return co_await std::move(created);
  }
  Result<client::FileInfo> there = co_await filesystem.stat_at_master(file.path).outcome();
  if (there && (there->appends || there->incomplete)) there = co_await filesystem.stat(file.path).outcome();
  if (!there && there.error().code != Code::not_found) co_await fail(std::move(there));
  if (!there || there->inode != file.replaced) co_return co_await discard(filesystem, file, kOvertaken);
  // Neither file has all that was written.
  if (ContentMark::of(*there) != file.replaced_content)
    co_return co_await discard(filesystem, file, "the existing file has changed meanwhile, and is kept",
                               Code::conflict);
  co_await file.perform(filesystem, Step::close);
}

Task<> sync_briefly(Filesystem& filesystem, WrittenFile file) {
  Executor& executor = filesystem.executor();
  Task<> syncing = file.perform(filesystem, Step::sync);
  (void)co_await with_deadline(executor, executor.now() + kCleanupTime, "", std::move(syncing)).outcome();
}

Task<> end_at_exit(Filesystem& filesystem, const Tracked& file, Ending ending, bool is_newest) {
  const bool has_failed = ending == Ending::failed;
  if (!file.replaced) return has_failed ? sync_briefly(filesystem, file) : file.perform(filesystem, Step::close);
  if (has_failed) return discard(filesystem, file, "the program has failed");
  if (!file.stores_at_exit) return discard(filesystem, file, "it may be incomplete");
  if (ending == Ending::unknown && file.replaced != InodeId())
    return discard(filesystem, file, "a worker process replaces a file only if it closes the new one");
  if (!file.replaces_at_exit && file.replaced != InodeId())
    return discard(filesystem, file, "it may be incomplete, so only its close can replace the existing file");
  if (!is_newest) return discard(filesystem, file, "its path was opened again");
  return publish(filesystem, file);
}

// Takes the files from the program, the newest first.
std::vector<std::pair<const gfs_file*, Tracked>> take_all() {
  std::vector<std::pair<const gfs_file*, Tracked>> taken;
  const std::lock_guard lock(files_mutex);
  for (auto& [handle, file] : files->open) {
    if (file.at_exit || !file.core->check_use()) continue;
    file.at_exit = fail(Code::refused, "{} is being closed, because the process exits", file.path);
    taken.emplace_back(handle, file);
  }
  std::ranges::sort(taken, std::greater(), [](const auto& one) { return one.second.number; });
  return taken;
}

void end_all(Ending ending) {
  const std::vector<std::pair<const gfs_file*, Tracked>> taken = take_all();
  std::set<std::pair<ClusterId, std::string>> places;
  std::vector<std::future<Result<>>> results;
  for (const auto& one : taken) {
    const Tracked& file = one.second;
    const bool is_newest = file.replaced && file.stores_at_exit && places.emplace(file.cluster, file.path).second;
    std::promise<Result<>> ended;
    results.push_back(ended.get_future());
    file.core->start<void>(
        [file, ending, is_newest](Filesystem& filesystem) { return end_at_exit(filesystem, file, ending, is_newest); },
        [ended = std::move(ended)](Result<> result) mutable { ended.set_value(std::move(result)); });
  }
  for (std::size_t i = 0; i < taken.size(); ++i) {
    const Result<> result = results[i].get();
    if (!result) note_unstored(taken[i].second, result.error());
    const std::lock_guard lock(files_mutex);
    files->open.at(taken[i].first).at_exit = result;
  }
}

// Names the files that were not stored, and returns whether data was lost.
bool report_unstored() {
  const std::lock_guard lock(files_mutex);
  for (const std::string& message : std::exchange(files->messages, {})) (void)std::fputs(message.c_str(), stderr);
  return files->has_lost_data;
}

void on_process_exit(int status, void*) {
  const bool succeeded = (status & 0xff) == 0;
  end_all(succeeded ? Ending::succeeded : Ending::failed);
  const bool has_lost_data = report_unstored();
  {
    const std::lock_guard lock(files_mutex);
    files->exiting = std::this_thread::get_id();
  }
  if (succeeded && has_lost_data) std::exit(1);  // glibc continues with the remaining handlers
}

// A handler that is registered during the exit runs as soon as the current one returns. Other threads do not fail the
// program, because the exit interrupts them anyway. Needs files_mutex.
void report_lost_write(Tracked& file) {
  if (files->exiting != std::this_thread::get_id() || !std::exchange(file.has_lost_write, false)) return;
  note_unstored_locked(file, file.at_exit->error());
  (void)::on_exit(on_process_exit, nullptr);
}

// The handler is not registered when the library is loaded: it would then run after the destructors of the libraries that
// it needs. The parent's files are not destroyed in the child, which lacks the threads of their clients.
void start_tracking() {
  {
    const std::lock_guard lock(files_mutex);
    files = new Files;
  }
  (void)::pthread_atfork([] { files_mutex.lock(); }, [] { files_mutex.unlock(); },
                         [] {
                           files = new Files;
                           files_mutex.unlock();
                         });
  (void)::on_exit(on_process_exit, nullptr);
}

// Only the newest of the lost replacements of a path can be published, so a loop that never closes keeps one.
std::optional<Tracked> wait_for_exit(gfs_file* handle, Tracked file) {
  const std::lock_guard lock(files_mutex);
  file.left = handle;
  const auto other = std::ranges::find_if(files->open, [&file](const auto& one) {
    return one.second.left != nullptr && !one.second.at_exit && one.second.has_place_of(file);
  });
  if (other != files->open.end() && other->second.number > file.number) return file;
  std::optional<Tracked> older;
  if (other != files->open.end()) older = std::move(files->open.extract(other).mapped());
  files->open.emplace(handle, std::move(file));
  return older;
}

}  // namespace

void track(const gfs_file* file, WrittenFile written) {
  static std::once_flag started;
  std::call_once(started, start_tracking);
  const std::lock_guard lock(files_mutex);
  files->open.emplace(file, Tracked{std::move(written), ++files->opened});
}

std::optional<Result<>> untrack(const gfs_file* file) {
  const std::lock_guard lock(files_mutex);
  if (files == nullptr) return std::nullopt;
  const auto found = files->open.find(file);
  if (found == files->open.end()) return std::nullopt;
  report_lost_write(found->second);
  if (found->second.at_exit) return found->second.at_exit;
  files->open.erase(found);
  return std::nullopt;
}

void store_at_exit(const gfs_file* file, int stores) {
  const std::lock_guard lock(files_mutex);
  if (files == nullptr) return;
  const auto found = files->open.find(file);
  if (found == files->open.end()) return;
  found->second.stores_at_exit = stores != 0;
  found->second.replaces_at_exit = stores != kOnlyAtFreePath;
}

void note_failed_write(const gfs_file* file) {
  const std::lock_guard lock(files_mutex);
  if (files == nullptr) return;
  const auto found = files->open.find(file);
  if (found == files->open.end() || !found->second.at_exit) return;
  Tracked& closed = found->second;
  if (closed.at_exit->has_value()) {
    closed.at_exit = fail(Code::refused,
                          "{} lacks a write that came after the exit had closed it; register the exit handler after "
                          "the first open for writing",
                          closed.path);
    closed.has_lost_write = true;
  }
  report_lost_write(closed);
}

Result<bool> leave(gfs_file* file, void (*release)(gfs_file*)) {
  std::unique_lock lock(files_mutex);
  const bool is_tracked = files != nullptr && files->open.contains(file);
  if (is_tracked && files->open.at(file).at_exit) {
    report_lost_write(files->open.at(file));
    return false;
  }
  if (!is_tracked) {
    lock.unlock();
    release(file);
    return false;
  }
  const Tracked left = std::move(files->open.extract(file).mapped());
  lock.unlock();
  // An empty replacement was probably lost before the program could use it.
  Result<bool> waits = left.core->run<bool>([&left](Filesystem& filesystem) -> Task<bool> {
    if (!left.replaced) {
      co_await left.perform(filesystem, Step::close);
    } else if (!left.stores_at_exit || (left.replaced != InodeId() && left.is_empty())) {
      (void)co_await discard(filesystem, left, "").outcome();
    } else if (left.replaced == InodeId()) {
      co_await publish(filesystem, left);
    } else {
      co_return true;
    }
    co_return false;
  });
  if (!waits) note_unstored(left, waits.error());
  if (waits != true) {
    release(file);
  } else if (const std::optional<Tracked> older = wait_for_exit(file, left)) {
    (void)older->core->run<void>([&older](Filesystem& filesystem) { return discard(filesystem, *older, ""); });
    release(older->left);
  }
  return waits;
}

Result<> leave_all() {
  if (const std::lock_guard lock(files_mutex); files == nullptr) return {};
  end_all(Ending::unknown);
  if (report_unstored()) return fail(Code::io_error, "a file that was left open could not be stored");
  return {};
}

}  // namespace gfs::c

int gfs_leave_files() {
  return gfs::c::guarded([]() -> int {
    gfs::Result<> left = gfs::c::leave_all();
    return left ? 0 : gfs::c::note(std::move(left).error());
  });
}
