#include "master/expiry/expiry_service.h"

#include <algorithm>

#include "base/log.h"
#include "base/probe.h"
#include "bus/messages/client/mount.h"
#include "master/expiry/expiry_estimate.h"
#include "master/expiry/expiry_scan.h"
#include "master/expiry/state/expirable.h"

namespace gfs::master {

namespace {

constexpr Duration kExpiryRound = 2s;
constexpr Duration kExemptTrusted = 1h;  // then new entries of gfs are looked for before more files go
// Within this time, all mounts report their open files to a new leader.
constexpr Duration kOpenFilesKnown = std::chrono::milliseconds(bus::MountLook::kOpenMs / 2);
constexpr int kPausePerScan = 4;
constexpr int kOpsPerTurn = 64;  // then the other rules come first
constexpr std::size_t kQueuedInAll = 1 << 16, kQueuedMin = 64;
constexpr std::size_t kAttachedMax = 1 << 16;

}  // namespace

void ExpiryService::serve(bus::Endpoint& endpoint) { endpoint.serve<&ExpiryService::set_expiry>(*this); }

Task<bus::SetExpiry::Reply> ExpiryService::set_expiry(bus::SetExpiry ask, bus::Caller caller) {
  SetExpiryOp op{std::move(ask.path), ask.age_ms, ask.bytes, ask.inherit};
  bus::SetExpiry::Reply reply;
  Result<> possible = precheck(state_, op);
  if (possible) {
    const InodeId directory = *state_.names().find(op.path);
    const InodeId holder = op.inherit ? expiry_holder(state_, state_.names().inode(directory)->parent) : directory;
    ExpiryRule rule;
    if (!op.inherit) rule = state_.expiry().with_limits(directory, op.age, op.bytes, journal_.now());
    if (op.inherit && holder.value != 0) rule = *state_.expiry().find(holder);
    if (rule.has_limit()) reply = co_await estimate(holder, rule, directory);
  }
  if (ask.dry_run) co_await std::move(possible);
  if (!ask.dry_run) (void)co_await journal_.commit(std::move(op), caller.request, 0, caller.index);
  co_return reply;
}

Task<bus::SetExpiry::Reply> ExpiryService::estimate(InodeId holder, ExpiryRule rule, InodeId ignored_rule) {
  const WallMs now = journal_.now();
  ExpiryEstimate estimate(rule, now);
  const auto add = [&](InodeId file) {
    const Namespace& names = state_.names();
    const std::vector<InodeId> family = family_of(names, names.main_name(file));
    const auto in_use = [&](InodeId name) { return is_in_use(state_, names.resolve(name), now); };
    estimate.add(file, times_of(names, family, rule), stored_bytes(state_, file), std::ranges::any_of(family, in_use));
  };
  ExpiryScan walk{holder, ignored_rule, add, [](InodeId) {}};
  co_await scan_for_expiry(&state_, &executor_, std::move(walk));
  co_return std::move(estimate).finish();
}

Task<> ExpiryService::run() {
  const bool may_be_open = state_.names().files() > 0;
  const Instant begin = executor_.now() + (may_be_open ? kOpenFilesKnown : Duration::zero());
  while (true) {
    co_await executor_.sleep(kExpiryRound);
    open_.forget_lapsed();
    if (executor_.now() < begin) continue;
    const Result<> done = co_await round().outcome();
    if (!done) log::write_limited(log::Level::warn, "expiry_waits", {{"why", done.error().text()}});
  }
}

void ExpiryService::note_attached(InodeId directory, InodeId inode) {
  const InodeId holder = expiry_holder(state_, directory);
  if (!trees_.contains(holder) || state_.names().is_unfinished(inode)) return;
  has_missed_attached_ = has_missed_attached_ || attached_.size() == kAttachedMax;
  if (!has_missed_attached_) attached_.emplace_back(holder, inode);
}

void ExpiryService::note(const std::vector<bus::Event>& events) {
  if (trees_.empty()) return;
  const Namespace& names = state_.names();
  for (const bus::Event& event : events) {
    if (event.kind == "quota.exceeded") pause_.note_quota_exceeded();
    const Inode* file = names.inode(event.inode);
    if (file == nullptr || !file->is_regular()) continue;
    // A longer file is measured only once in a round.
    if (file->chunks <= 1 && stored_bytes(state_, event.inode) == names.whole(event.inode).bytes) continue;
    for (const InodeId name : names.names_of(event.inode)) {
      if (const InodeId parent = names.inode(name)->parent; parent.value != 0) note_attached(parent, event.inode);
    }
  }
}

void ExpiryService::take_attached() {
  std::ranges::sort(attached_);
  attached_.erase(std::ranges::unique(attached_).begin(), attached_.end());
  for (const auto& [holder, inode] : std::exchange(attached_, {})) {
    const auto tree = trees_.find(holder);
    const Inode* moved = state_.names().inode(inode);
    if (tree == trees_.end() || moved == nullptr) continue;
    std::optional<ExpiryQueue>& queue = tree->second.queue;
    if (moved->type == FileType::directory) queue.reset();
    if (queue) queue->add_file(inode, journal_.now());
  }
}

Task<> ExpiryService::round() {
  if (std::exchange(has_missed_attached_, false) || rules_ != state_.expiry().all()) {
    rules_ = state_.expiry().all();
    trees_.clear();
  }
  for (const auto& [holder, rule] : rules_) {
    if (has_limit(holder)) co_await enforce(holder, &trees_[holder]);
  }
  take_attached();
}

bool ExpiryService::has_limit(InodeId holder) const {
  const ExpiryRule* rule = state_.expiry().find(holder);
  return rule != nullptr && rule->has_limit() && is_live(state_.names(), holder);
}

Task<> ExpiryService::enforce(InodeId holder, Tree* tree) {
  bool has_scanned = false;
  for (int turn = 0; turn < kOpsPerTurn && in_doubt_().empty(); ++turn) {
    if (!open_.is_complete()) co_await fail(Code::overloaded, "mounts have more than {} files open", OpenInodes::kMax);
    take_attached();
    if (!tree->queue) {
      if (std::exchange(has_scanned, true) || executor_.now() < tree->next_scan) co_return;
      co_await scan(holder, tree);
      continue;
    }
    if (!has_limit(holder) || has_missed_attached_) co_return;
    ExpireFilesOp op = tree->queue->plan(journal_.now());
    const bool is_outdated = rules_.at(holder).bytes > 0 && executor_.now() - tree->scanned > kExemptTrusted;
    if (op.files.empty() && !tree->queue->needs_scan()) co_return;
    if (pause_.holds(holder)) {
      log::write_limited(log::Level::info, "expiry_waits",
                         {{"why", "the masters were restored less than three days ago"}});
      co_return;
    }
    if (op.files.empty() || is_outdated) {
      tree->queue.reset();
      continue;
    }
    if (rules_ != state_.expiry().all()) co_return;  // other entries may be exempt by now
    op.keep = trash_;
    const Decision done = co_await journal_.commit(std::move(op));
    PROBE("files expired");
    log::write_limited(log::Level::info, "files_expired",
                       {{"path", state_.names().name_of(holder)}, {"files", done.files}});
  }
}

Task<> ExpiryService::scan(InodeId holder, Tree* tree) {
  const Instant start = executor_.now();
  const WallMs now = journal_.now();
  ExpiryQueue queue(state_, open_, holder, std::max(kQueuedInAll / rules_.size(), kQueuedMin), now);
  ExpiryScan walk{.holder = holder,
                  .on_file = [&](InodeId file) { queue.add_file(file, now); },
                  .on_exempt = [&](InodeId entry) { queue.add_exempt(entry); }};
  co_await scan_for_expiry(&state_, &executor_, std::move(walk));
  tree->queue.emplace(std::move(queue));
  tree->scanned = executor_.now();
  tree->next_scan = tree->scanned + kPausePerScan * (tree->scanned - start);
}

}  // namespace gfs::master
