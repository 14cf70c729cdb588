#include "master/files/services/live_sizes.h"

#include <algorithm>

#include "base/probe.h"
#include "base/runtime/chores.h"
#include "master/files/events/event_filter.h"
#include "master/state/file_events.h"
#include "master/state/namespace/path.h"

namespace gfs::master {

namespace {

constexpr Duration kPollWait = 2s, kPollDeadline = kPollWait + 3s;
constexpr Duration kPollsUpdatedEvery = 200ms, kConfirmEvery = 1s;
constexpr std::size_t kGrownFilesMax = 16384, kUnconfirmedMax = 16384;
constexpr std::size_t kConfirmedAtOnce = 16;
constexpr std::size_t kLinkBytesMax = 64 << 10;  // of the events for the hard links of one file

}  // namespace

Task<> LiveSizes::run() {
  while (true) {
    co_await live_.wait_until_wanted(LiveEvents::Topic::sizes);
    tasks_.spawn(confirm_lengths());
    while (live_.is_wanted(LiveEvents::Topic::sizes)) {
      update_polls();
      co_await sleep_for_chore(endpoint_.executor(), kPollsUpdatedEvery);
    }
    tasks_.cancel();
    polls_.clear();
    unconfirmed_.clear();
    while (!files_.empty()) forget(files_.begin()->first);
  }
}

void LiveSizes::update_polls() {
  const Instant now = endpoint_.executor().now();
  const std::size_t ended = std::erase_if(polls_, [&](const auto& one) {
    if (servers_.up(one.first, now) && servers_.find(one.first)->session == one.second.session) return false;
    tasks_.cancel(one.second.task);
    return true;
  });
  for (auto& [id, poll] : polls_) {
    poll.starts_over = poll.starts_over || ended > 0;  // the others know what that server could not report
  }
  for (const auto& [id, server] : servers_.all()) {
    if (polls_.contains(id) || !server.registered() || !servers_.up(id, now)) continue;
    polls_[id].session = server.session;
    polls_[id].task = tasks_.spawn(poll(id));
  }
}

Task<> LiveSizes::poll(ServerId server) {
  Poll& own = polls_.at(server);
  bus::AwaitGrowth ask{.after = 0, .again = {}, .wait_ms = static_cast<std::uint32_t>(to_ms(kPollWait))};
  while (const Server* known = servers_.find(server)) {
    if (std::exchange(own.starts_over, false)) ask.after = 0;
    own.truncated.clear();
    const bus::Peer peer = bus::Peer::on(known->route);
    const bus::CallOptions options{kPollDeadline};
    const Result<bus::AwaitGrowth::Reply> reply = co_await endpoint_.call(peer, ask, options).outcome();
    if (!reply) {
      co_await sleep_for_chore(endpoint_.executor(), kPollsUpdatedEvery);
      continue;
    }
    ask.after = reply->next;
    ask.again.clear();
    for (const bus::AwaitGrowth::Length& report : reply->chunks) {
      if (!take(server, own, report)) ask.again.push_back(report.handle);
    }
    co_await endpoint_.executor().sleep_until(live_.next_round());
  }
}

bool LiveSizes::take(ServerId server, const Poll& poll, const bus::AwaitGrowth::Length& report) {
  const std::optional<Chunk> chunk = state_.chunks().find(report.handle);
  // A snapshot has logged the length of a shared chunk. Packs and uploads are announced when they are stored.
  const Inode* file = chunk && !chunk->shared() ? state_.names().inode(chunk->inode) : nullptr;
  if (!chunk || file == nullptr) return true;
  if (on_growth && report.committed && report.length > 0 &&
      (chunk->index * state_.chunk_size()) + report.length > file->size)
    on_growth(chunk->inode);
  if (state_.names().nameless_path(chunk->inode)) return true;
  if (poll.truncated.contains(chunk->inode) || layout_.truncation.cuts(chunk->inode)) {
    PROBE("a live size met a truncation");
    return false;
  }
  const std::uint64_t length = chunk->sealed ? chunk->sealed_length : std::min(report.length, state_.chunk_size());
  if (length == 0) return true;
  const std::uint64_t end = (chunk->index * state_.chunk_size()) + length;
  const bool is_current = report.version == chunk->configuration.version;
  const bool is_primary = server == chunk->configuration.primary;
  if (chunk->sealed || (report.committed && is_current && is_primary)) {
    set_size(chunk->inode, *chunk, end);
    return true;
  }
  const bool primary_reports = is_current && !is_primary && polls_.contains(chunk->configuration.primary);
  if (!primary_reports && end > known_size(chunk->inode) && unconfirmed_.size() < kUnconfirmedMax) {
    Unconfirmed& unconfirmed = unconfirmed_[report.handle];
    unconfirmed.size = std::max(unconfirmed.size, end);
    if (is_primary) unconfirmed.failed = report.version;
  }
  return true;
}

void LiveSizes::set_size(InodeId file, const Chunk& chunk, std::uint64_t end) {
  const std::uint64_t logged = state_.names().inode(file)->size;
  const std::uint64_t size = std::max(end, logged);
  const auto found = files_.find(file);
  if (found != files_.end()) {
    if (found->second.chunk > chunk.index || found->second.size == size) return;
  } else if (end < logged || (end == logged && !chunk.sealed)) {
    return;  // the log has reported this size, unless it comes from a seal
  } else if (files_.size() >= kGrownFilesMax) {
    forget(files_.begin()->first);
  }
  files_[file].chunk = chunk.index;
  files_[file].size = size;
  announce(file);
}

std::uint64_t LiveSizes::known_size(InodeId file) const {
  const auto found = files_.find(file);
  return found != files_.end() ? found->second.size : state_.names().inode(file)->size;
}

void LiveSizes::note(const std::vector<bus::Event>& events) {
  if (polls_.empty() && files_.empty()) return;
  for (const bus::Event& event : events) {
    if (is_of_tree(event.kind) && event.kind.starts_with("dir.")) note_tree(event);
    if (!event.kind.starts_with("file.") || event.kind == "file.attributes") continue;
    const bool truncated = event.kind == "file.truncated";
    for (auto& [id, poll] : polls_) {
      if (truncated) poll.truncated.insert(event.inode);
    }
    const auto found = files_.find(event.inode);
    if (found == files_.end()) continue;
    if (truncated || (event.kind == "file.grown" && event.size + event.gaps >= found->second.size)) {
      forget(event.inode);
    } else {
      announce(event.inode);
    }
  }
}

// The files below a directory have other paths now, or none.
void LiveSizes::note_tree(const bus::Event& event) {
  const auto is_below = [&event](const std::string& path) { return is_in(event.path, path); };
  std::vector<InodeId> moved;
  for (const auto& [file, grown] : files_) {
    const bool may_return = event.kind == "dir.restored" && grown.paths.empty();
    if (may_return || std::ranges::any_of(grown.paths, is_below)) moved.push_back(file);
  }
  for (const InodeId file : moved) announce(file);
}

void LiveSizes::announce(InodeId file) {
  if (state_.names().inode(file) == nullptr) {
    forget(file);
    return;
  }
  GrownFile& grown = files_.at(file);
  for (const std::uint64_t number : std::exchange(grown.events, {})) live_.drop(number);
  grown.paths.clear();
  std::vector<bus::Event> events(1);
  events.front().kind = "file.grown";
  events.front().path = state_.names().path_of(file);
  events.front().inode = file;
  events.front().gaps = state_.gaps_before(file, grown.size);
  events.front().size = grown.size - events.front().gaps;
  if (events.front().path.empty()) return;  // it is in the trash
  std::size_t budget = kLinkBytesMax;
  repeat_for_other_names(state_.names(), events, budget);
  for (bus::Event& event : events) {
    if (event.path.size() > kPathMax) event.path = shorten_path(event.path);
    grown.paths.push_back(event.path);
    grown.events.push_back(live_.add(LiveEvents::Topic::sizes, std::move(event)));
  }
}

void LiveSizes::forget(InodeId file) {
  for (const std::uint64_t number : files_.at(file).events) live_.drop(number);
  files_.erase(file);
}

Task<> LiveSizes::confirm_lengths() {
  while (true) {
    // The pause lets a primary report that the master has not heard yet, as after an election.
    std::vector<ChunkHandle> due;
    for (const auto& [handle, unconfirmed] : unconfirmed_) due.push_back(handle);
    co_await sleep_for_chore(endpoint_.executor(), kConfirmEvery);
    while (!due.empty()) {
      std::vector<Task<>> batch;
      for (; !due.empty() && batch.size() < kConfirmedAtOnce; due.pop_back()) batch.push_back(confirm(due.back()));
      (void)co_await all_of(std::move(batch));
    }
  }
}

// A chunk stays in `unconfirmed_` if this fails.
Task<> LiveSizes::confirm(ChunkHandle handle) {
  const Unconfirmed unconfirmed = unconfirmed_.at(handle);
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  const bool exists = chunk && !chunk->shared() && state_.names().inode(chunk->inode) != nullptr;
  if (exists && unconfirmed.size > known_size(chunk->inode)) {
    PROBE("a chunk was activated for a live size");
    co_await layout_.activator.activate(handle, unconfirmed.failed);
  }
  if (unconfirmed_.at(handle).failed == unconfirmed.failed) unconfirmed_.erase(handle);
}

}  // namespace gfs::master
