#include "master/cluster/layout/file_freezer.h"

#include "base/probe.h"

namespace gfs::master {

namespace {

constexpr std::size_t kAtOnce = 256;
constexpr Duration kAgain = 100ms;

// Runs a limited number at a time. Gives the first error, once the tasks started with it have ended.
Task<> run_in_windows(std::vector<Task<>> tasks) {
  std::vector<Task<>> window;
  for (auto at = tasks.begin(); at != tasks.end();) {
    for (; at != tasks.end() && window.size() < kAtOnce; ++at) window.push_back(std::move(*at));
    std::vector<Result<>> results = co_await all_of(std::exchange(window, {}));
    for (Result<>& result : results) co_await std::move(result);
  }
}

}  // namespace

FileFreezer::FileFreezer(const MasterState& state, const ActiveVersions& active, ChunkActivator& activator,
                         Executor& executor)
    : state_(state), active_(active), activator_(activator), executor_(executor) {
  activator_.on_opened([this](InodeId file) { note_opened(file, file); });
}

FileFreezer::Freeze::Freeze(FileFreezer& freezer, std::vector<InodeId> files)
    : freezer_(freezer), files_(std::move(files)) {
  freezer_.files_.insert(files_.begin(), files_.end());
}

FileFreezer::Freeze::~Freeze() {
  for (InodeId file : files_) freezer_.files_.erase(freezer_.files_.find(file));
  freezer_.activator_.allow_writes(chunks_);
  freezer_.thawed_.tell();
}

FileFreezer::TreeWatch::TreeWatch(FileFreezer& freezer, InodeId head) : freezer_(freezer), head_(head) {
  freezer_.watches_.push_back(this);
}

FileFreezer::TreeWatch::~TreeWatch() {
  std::erase(freezer_.watches_, this);
  if (!closed_) return;
  freezer_.activator_.open_tree(head_);
  freezer_.thawed_.tell();
}

void FileFreezer::TreeWatch::close() {
  if (!std::exchange(closed_, true)) freezer_.activator_.close_tree(head_);
}

void FileFreezer::note_opened(InodeId place, InodeId inode) {
  for (TreeWatch* watch : watches_) {
    if (state_.names().is_within(place, watch->head_)) watch->opened_.insert(inode);
  }
}

Task<> FileFreezer::freeze(Freeze& by, std::vector<ChunkHandle> chunks, Instant until) {
  by.chunks_.insert(by.chunks_.end(), chunks.begin(), chunks.end());
  activator_.forbid_writes(chunks);
  std::vector<Task<>> tasks;
  for (ChunkHandle handle : chunks) {
    const std::optional<Chunk> chunk = state_.chunks().find(handle);
    if (chunk && !active_.is_frozen(handle, *chunk)) tasks.push_back(freeze_one(handle, until));
  }
  co_await run_in_windows(std::move(tasks));
}

Task<> FileFreezer::activate(std::vector<ChunkHandle> chunks) {
  std::vector<Task<>> tasks;
  for (ChunkHandle handle : chunks) {
    const std::optional<Chunk> chunk = state_.chunks().find(handle);
    if (chunk && !activator_.is_active(handle, *chunk)) tasks.push_back(activate_one(handle));
  }
  co_await run_in_windows(std::move(tasks));
}

Task<> FileFreezer::wait_until_writable(InodeId file) {
  while (files_.contains(file) || activator_.is_in_closed_tree(file)) {
    PROBE("a writer waits until a snapshot is made");
    co_await thawed_.wait();
  }
}

Task<> FileFreezer::freeze_one(ChunkHandle handle, Instant until) {
  while (true) {
    Result<> frozen = co_await with_deadline(executor_, until, fmt::format("freezing chunk {}", handle),
                                             activator_.make_frozen(handle))
                          .outcome();
    if (frozen || !state_.chunks().has(handle)) co_return;
    if (executor_.now() + kAgain >= until)
      co_await fail(Code::unavailable, "chunk {} cannot be frozen: {}", handle, frozen.error().message);
    PROBE("a chunk could not be frozen at the first try");
    co_await executor_.sleep(kAgain);
  }
}

Task<> FileFreezer::activate_one(ChunkHandle handle) { (void)co_await activator_.activate(handle).outcome(); }

}  // namespace gfs::master
