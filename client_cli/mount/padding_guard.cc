#include "client_cli/mount/padding_guard.h"

#include <algorithm>
#include <utility>

#include "base/mutant.h"
#include "base/probe.h"

namespace gfs::mount {

namespace {

constexpr std::size_t kFailedReadsMax = 64;

Task<> wait_until_ready(Future<void> done) { co_await std::move(done); }

Task<> sleep_for_hold(Executor* executor) { co_await executor->sleep(PaddingGuard::kHoldTime); }

}  // namespace

void PaddingGuard::invalidate_attributes(NodeId node) {
  const auto found = quiet_.find(node);
  if (found == quiet_.end()) return kernel_.invalidate_attributes(node);
  found->second.attributes_held = true;
  if (held(node) == nullptr) release(node);
}

void PaddingGuard::invalidate_pages(NodeId node, std::uint64_t offset) {
  const auto found = quiet_.find(node);
  if (found == quiet_.end()) return send_pages(node, offset);
  found->second.pages_held = std::min(offset, found->second.pages_held.value_or(offset));
  if (held(node) == nullptr) release(node);
}

Future<void> PaddingGuard::pages_drained() {
  std::map<NodeId, Instant> holds;
  for (auto next = quiet_.begin(); next != quiet_.end();) {
    const auto& [node, quiet] = *next++;
    if (!quiet.pages_held) continue;
    if (quiet.for_lock && quiet.failed.empty() && !quiet.lowered) {
      release(node);
    } else {
      holds[node] = quiet.held_until + kHoldTime;
    }
  }
  if (holds.empty()) return kernel_.pages_drained();
  Promise<void> done;
  Future<void> future = done.future();
  group_.spawn(drain_after(std::move(holds)),
               [done = std::move(done)](Result<> result) mutable { done.set(std::move(result)); });
  return future;
}

// A hold that ends later than the given time is a new one.
Task<> PaddingGuard::drain_after(std::map<NodeId, Instant> holds) {
  const auto is_held = [this](const auto& one) {
    const auto found = quiet_.find(one.first);
    return found != quiet_.end() && found->second.pages_held && found->second.held_until <= one.second;
  };
  while (std::ranges::any_of(holds, is_held)) co_await changed_.wait();
  co_await kernel_.pages_drained();
}

// The kernel gives the id 0 to all threads of another PID namespace.
void PaddingGuard::note_request(ThreadId thread) {
  if (thread == 0 || (quiet_.empty() && truncations_.empty())) return;
  const auto end = [this, thread](Reply& reply) {
    if (reply.thread == thread) reply.until = executor_.now();
  };
  for (auto& [node, reply] : truncations_) end(reply);
  for (auto& [node, quiet] : quiet_) {
    if (quiet.lowered) end(*quiet.lowered);
  }
  expire();
}

void PaddingGuard::show(Node& node, Status& status, ThreadId thread) {
  node.kernel_floor = std::min(node.kernel_floor, status.size);
  const auto found = quiet_.find(node.id);
  if (found != quiet_.end() && found->second.lowered) {
    if (status.size > node.kernel_size) status.valid = {};
    status.size = std::min(status.size, node.kernel_size);
    return;
  }
  if (found != quiet_.end()) {
    Quiet& quiet = found->second;
    if (quiet.opener == thread && status.size < node.kernel_size && status.size >= quiet.size_shown)
      return lower(node, quiet, status.size, thread);
    if (held(node.id) != nullptr) status.valid = {};  // or the opener would not ask
    quiet.size_shown = std::max(quiet.size_shown, status.size);
    if (status.size >= node.kernel_size) release(node.id);
  }
  // The kernel drops its pages itself, but only after it has changed the size. A concurrent read can fall in between.
  if (status.size > node.kernel_size && node.padded && node.users > 0) drop_padding(node);
  node.kernel_size = std::max(node.kernel_size, status.size);
  if (is_growing(node.id)) invalidate_attributes(node.id);
}

bool PaddingGuard::is_growing(NodeId node) const {
  const auto found = queued_.find(node);
  return found != queued_.end() && found->second.for_growth;
}

// The queue is shared with other files, whose reads may be stuck.
Task<> PaddingGuard::pages_dropped() {
  Task<> drained = wait_until_ready(kernel_.pages_drained());
  (void)co_await with_deadline(executor_, executor_.now() + kHoldTime, "the kernel", std::move(drained)).outcome();
}

// The kernel's queue can be empty a moment before `queued_` shows it.
Task<> PaddingGuard::own_pages_dropped(NodeId node) {
  (void)co_await with_deadline(executor_, executor_.now() + kHoldTime, "the kernel", dequeued(node)).outcome();
}

Task<> PaddingGuard::dequeued(NodeId node) {
  while (queued_.contains(node)) co_await changed_.wait();
}

Task<> PaddingGuard::prepare_open(Node* node, std::uint64_t size, ThreadId thread) {
  co_await prepare_change(node->id);
  if (size >= node->kernel_size) {
    // The size of a log is measured only after the open.
    if (node->padded && (size > node->kernel_size || node->record.appends)) drop_padding(*node);
    node->kernel_size = size;
    if (is_growing(node->id)) co_await pages_dropped();
    co_return;
  }
  co_await hold_for_opener(node->id, thread);
  if (!queued_.contains(node->id)) co_return;
  // Until this invalidation is done, every read at the end of the file fails. Such a read cannot wait for it, because
  // it needs the pages that the read has locked.
  PROBE("an open waited for an invalidation behind a stuck read");
  co_await kernel_.pages_drained();
  co_await prepare_change(node->id);
  co_await hold_for_opener(node->id, thread);
}

Task<> PaddingGuard::hold_for_opener(NodeId node, ThreadId thread) {
  const Instant until = begin_quiet(node).held_until;
  if (queued_.contains(node)) co_await own_pages_dropped(node);
  Quiet* quiet = held(node);
  // A request with the id 0 may be another thread's, which has begun before the open.
  if (thread != 0 && quiet != nullptr && quiet->held_until == until && !queued_.contains(node)) quiet->opener = thread;
}

Task<> PaddingGuard::prepare_lock(Node* node, std::uint64_t size, ThreadId thread) {
  if (size >= node->kernel_size) co_return;
  co_await prepare_open(node, size, thread);
  if (Quiet* quiet = held(node->id)) quiet->for_lock = true;
}

void PaddingGuard::grow(Node& node, std::uint64_t size) {
  release(node.id);
  node.padded = false;
  node.kernel_floor = size;
  node.kernel_size = std::max(node.kernel_size, size);
  queued_[node.id].for_growth = queued_[node.id].raises_size = true;
  kernel_.raise_size(node.id, size);
  count_queued(node.id);
}

void PaddingGuard::note_closed(NodeId node) {
  truncations_.erase(node);
  release(node);
}

bool PaddingGuard::is_settling(NodeId node) const {
  const auto found = quiet_.find(node);
  return truncations_.contains(node) || (found != quiet_.end() && found->second.lowered);
}

Task<> PaddingGuard::settled(NodeId node) {
  while (is_settling(node)) co_await changed_.wait();
}

// A failed read has had its pages locked, so a read that begins at one of them was sent after the failure.
Result<> PaddingGuard::check(Node& node, const ShortRead& read) {
  node.kernel_floor = std::min(node.kernel_floor, read.end);
  const auto found = quiet_.find(node.id);
  const bool usable = found != quiet_.end() && found->second.size_shown <= read.end;
  const auto is_retried = [&read](const ShortRead& failed) {
    return failed.offset <= read.offset && read.offset < failed.offset + failed.size;
  };
  if (read.end < node.kernel_size && usable && std::ranges::any_of(found->second.failed, is_retried)) {
    PROBE("the kernel learned of a truncation from a retried read");
    lower(node, found->second, read.end, read.thread);
  }
  if (read.end >= node.kernel_size || MUTANT("short_read_trusted")) {
    node.padded = true;
    return {};
  }
  Quiet& quiet = usable && held(node.id) != nullptr ? found->second : begin_quiet(node.id);
  // A queued invalidation could overlap the retry. It is held back too if it waits behind a read of another file.
  if (queued_.contains(node.id) && !is_growing(node.id)) quiet.paused = kernel_.pause_pages(node.id);
  if ((!queued_.contains(node.id) || quiet.paused) && quiet.failed.size() < kFailedReadsMax)
    quiet.failed.push_back(read);
  return fail(Code::stale_version, "another client has truncated the file; the kernel may repeat the read");
}

Task<> PaddingGuard::prepare_change(NodeId node) {
  for (Quiet* quiet = held(node); quiet != nullptr && quiet->lowered; quiet = held(node)) co_await changed_.wait();
  release(node);
}

void PaddingGuard::note_written(Node& node, std::uint64_t end) {
  release(node.id);
  node.kernel_size = std::max(node.kernel_size, end);
  node.kernel_floor = std::max(node.kernel_floor, end);
}

Task<> PaddingGuard::truncate(Node* node, std::uint64_t size, ThreadId thread, Task<> work) {
  co_await prepare_change(node->id);
  // The caller may be cancelled, so a task of the guard ends the truncation.
  Promise<void> running;
  const NodeId id = node->id;
  truncations_[id] = {.thread = 0, .until = Instant::max()};
  group_.spawn(wait_until_ready(running.future()), [this, id, thread](const Result<>&) {
    truncations_[id] = {.thread = thread, .until = executor_.now() + kHoldTime};
    expire_later();
  });
  if (is_growing(id)) co_await own_pages_dropped(id);
  co_await std::move(work);
  const bool may_rise = queued_.contains(id) && queued_.at(id).raises_size;
  node->kernel_size = may_rise ? std::max(node->kernel_size, size) : size;
  node->kernel_floor = size;
  node->padded = false;
}

PaddingGuard::Quiet* PaddingGuard::held(NodeId node) {
  const auto found = quiet_.find(node);
  return found != quiet_.end() && found->second.held_until > executor_.now() ? &found->second : nullptr;
}

// The invalidation makes the kernel discard the sizes that are still on their way to it.
PaddingGuard::Quiet& PaddingGuard::begin_quiet(NodeId node) {
  release(node);
  kernel_.invalidate_attributes(node);
  Quiet& quiet = quiet_[node];
  hold(quiet);
  return quiet;
}

void PaddingGuard::hold(Quiet& quiet) {
  quiet.held_until = executor_.now() + kHoldTime;
  expire_later();
}

void PaddingGuard::lower(Node& node, Quiet& quiet, std::uint64_t size, ThreadId thread) {
  hold(quiet);
  quiet.lowered = {.thread = thread, .until = quiet.held_until};
  node.kernel_size = size;
}

void PaddingGuard::release(NodeId node) {
  const auto ended = quiet_.extract(node);
  if (!ended) return;
  const Quiet& quiet = ended.mapped();
  if (quiet.paused) kernel_.resume_pages(node);
  if (quiet.attributes_held) kernel_.invalidate_attributes(node);
  if (quiet.pages_held) send_pages(node, *quiet.pages_held);
  changed_.tell();
}

void PaddingGuard::expire() {
  const Instant now = executor_.now();
  std::vector<NodeId> ended;
  for (const auto& [node, quiet] : quiet_) {
    const bool due = quiet.held_until <= now && (quiet.attributes_held || quiet.pages_held || quiet.paused);
    if (due || (quiet.lowered && quiet.lowered->until <= now)) ended.push_back(node);
  }
  for (const NodeId node : ended) release(node);
  if (std::erase_if(truncations_, [now](const auto& one) { return one.second.until <= now; }) > 0) changed_.tell();
}

void PaddingGuard::expire_later() {
  group_.spawn(sleep_for_hold(&executor_), [this](const Result<>&) { expire(); });
}

void PaddingGuard::drop_padding(Node& node) {
  node.padded = false;
  queued_[node.id].for_growth = true;
  send_pages(node.id, node.kernel_size);
}

void PaddingGuard::send_pages(NodeId node, std::uint64_t offset) {
  kernel_.invalidate_pages(node, offset);
  count_queued(node);
}

void PaddingGuard::count_queued(NodeId node) {
  ++queued_[node].count;
  group_.spawn(wait_until_ready(kernel_.pages_drained()), [this, node](const Result<>&) {
    if (--queued_.at(node).count == 0) queued_.erase(node);
    changed_.tell();
  });
}

}  // namespace gfs::mount
