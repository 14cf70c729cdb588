#include "master/files/expiry/expiry_service.h"

#include <algorithm>

#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "base/units.h"
#include "bus/files/database_files.h"
#include "bus/messages/client/mount.h"
#include "master/files/expiry/expiry_estimate.h"
#include "master/files/expiry/expiry_scan.h"
#include "master/state/expiry/expirable.h"
#include "master/state/expiry/write_order.h"
#include "master/state/namespace/path.h"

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
// A primary reports writes within a minute, so the holes of an older file are normally known. The first scan also doubts the
// files that have at least this share of the limit.
constexpr WallMs kHolesReportedMs = 120'000;
constexpr std::uint64_t kDoubtedShare = 4096;

}  // namespace

void ExpiryService::serve(bus::Endpoint& endpoint) {
  endpoint.serve<&ExpiryService::set_expiry>(*this);
  endpoint.serve<&ExpiryService::check_fit>(*this);
}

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
    estimate.add(file, times_of(names, family, rule), stored_bytes(state_, file), std::ranges::any_of(family, in_use),
                 is_oversized(state_, file, rule));
  };
  ExpiryScan walk{holder, ignored_rule, add, [](InodeId) {}};
  co_await scan_for_expiry(&state_, &executor_, std::move(walk));
  co_return std::move(estimate).finish();
}

Task<bus::Done> ExpiryService::check_fit(bus::CheckFit ask, bus::Caller) {
  (void)co_await reserve(std::move(ask.path), std::min(ask.bytes, state_.size_max()), ask.written_ms);
  co_return bus::Done{};
}

Task<std::unique_ptr<ExpiryService::Admission>> ExpiryService::admit(InodeId head, std::string path,
                                                                     std::vector<std::string> displaced) {
  const Namespace& names = state_.names();
  const auto stays = [&](const std::string& one) { return names.find(one) && std::ranges::count(displaced, one) == 0; };
  if (limit_at(path).value == 0 || stays(path) || state_.expiry().find(head) != nullptr) co_return nullptr;
  // The first file of a database that returns decides for the others.
  std::vector<std::string> family = companions_of(main_file_of(path).value_or(path));
  family.push_back(main_file_of(path).value_or(path));
  if (std::ranges::any_of(family, stays)) co_return nullptr;
  std::uint64_t bytes = 0;
  WallMs oldest = INT64_MAX;
  const auto add = [&](InodeId file) {
    bytes += stored_bytes(state_, file);
    oldest = std::min(oldest, order_of(*names.inode(names.resolve(file))));
  };
  if (names.inode(head)->type == FileType::directory) {
    ExpiryScan walk{head, {}, add, [](InodeId) {}};
    co_await scan_for_expiry(&state_, &executor_, std::move(walk));
  } else {
    add(head);
  }
  co_return co_await reserve(std::move(path), bytes, oldest);
}

InodeId ExpiryService::limit_at(std::string_view path) const {
  const Result<std::vector<std::string_view>> components = split_path(path);
  if (!components || components->empty() || is_own_entry(components->back()) || MUTANT("undelete_ignores_limit"))
    return {};
  const InodeId holder = expiry_holder(state_, state_.names().nearest(*components).directory);
  return holder.value != 0 && state_.expiry().find(holder)->bytes > 0 ? holder : InodeId();
}

// If even a scan cannot tell, the entry is admitted. Its order still keeps it from displacing newer files.
Task<std::unique_ptr<ExpiryService::Admission>> ExpiryService::reserve(std::string path, std::uint64_t bytes,
                                                                       WallMs order) {
  if (bytes == 0 || limit_at(path).value == 0) co_return nullptr;
  const Semaphore::Held turn = co_await turn_.take(1);
  follow_rules();
  const InodeId holder = limit_at(path);
  if (holder.value == 0) co_return nullptr;
  const ExpiryRule rule = rules_.at(holder);
  Tree& tree = trees_[holder];
  const auto has_room = [&]() -> std::optional<bool> {
    take_attached();
    const std::uint64_t more = bytes + *tree.admitted;
    if (!has_limit(holder) || !rule.is_too_large(state_.names().usage(holder).stored() + more)) return true;
    return tree.queue ? tree.queue->has_room(more, order) : std::nullopt;
  };
  std::optional<bool> fits = has_room();
  if (!fits && (!tree.queue || executor_.now() >= tree.next_scan)) {
    co_await scan(holder, &tree);
    fits = has_room();
  }
  if (fits == false) {
    co_await fail(Code::refused,
                  "{} would expire immediately, because it does not fit beside the newer files in the {} of {}; raise "
                  "that limit with `gfs-cli setpolicy --expire`, or use another path",
                  path, format_size(rule.bytes), state_.names().name_of(holder));
  }
  co_return std::make_unique<Admission>(tree.admitted, bytes);
}

std::vector<DeletionWarning> ExpiryService::warnings() const {
  std::vector<DeletionWarning> all = recent_losses(state_, state_.time_at(executor_.now()));
  for (const auto& [holder, tree] : trees_) all.insert(all.end(), tree.warnings.begin(), tree.warnings.end());
  return all;
}

std::vector<ExpireFilesOp::Mirror> ExpiryService::mirrors_of(InodeId holder) const {
  constexpr std::size_t kMirrorsMax = 32;
  const std::string path = holder == Namespace::kRoot ? "" : state_.names().path_of(holder);
  std::vector<ExpireFilesOp::Mirror> mirrors = mirrors_;
  std::erase_if(mirrors, [&path](const auto& one) { return !is_in(one.source, path) && !is_in(path, one.source); });
  std::ranges::sort(mirrors, {}, &ExpireFilesOp::Mirror::has_until);
  mirrors.resize(std::min(mirrors.size(), kMirrorsMax));
  return mirrors;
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
    if (event.kind == "quota.exceeded") pause_.note_quota_exceeded(event);
    const Inode* file = names.inode(event.inode);
    if (file == nullptr) continue;
    const bool is_unusual =
        file->is_regular() && (file->chunks > 1 || order_of(*file) < state_.order_at(file->written));
    const bool may_be_larger =
        event.kind.starts_with("file.") || event.kind == "chunk.created" || event.kind == "chunk.sealed";
    for (const InodeId name : names.names_of(event.inode)) {
      const InodeId parent = names.inode(name)->parent;
      const auto tree = trees_.find(parent.value != 0 ? expiry_holder(state_, parent) : InodeId());
      if (tree == trees_.end()) continue;
      tree->second.newest = std::max<WallMs>(tree->second.newest, file->written);
      if (may_be_larger && rules_.at(tree->first).bytes > 0) tree->second.doubts.note(state_, names.resolve(name));
      if (is_unusual || is_own_entry(entry_name(names, name))) note_attached(parent, name);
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
    if (rules_.at(holder).bytes > 0) tree->second.doubts.note(state_, state_.names().resolve(inode));
    std::optional<ExpiryQueue>& queue = tree->second.queue;
    if (!queue) continue;
    if (moved->parent.value != 0 && is_own_entry(entry_name(state_.names(), inode))) {
      queue->add_exempt(inode);
    } else if (moved->type == FileType::directory) {
      queue.reset();
    } else {
      queue->add_file(state_.names().resolve(inode), journal_.now());
    }
  }
}

void ExpiryService::follow_rules() {
  if (!std::exchange(has_missed_attached_, false) && rules_ == state_.expiry().all()) return;
  rules_ = state_.expiry().all();
  trees_.clear();
}

Task<> ExpiryService::round() {
  const Semaphore::Held turn = co_await turn_.take(1);
  follow_rules();
  if (!rules_.empty()) mirrors_ = known_mirrors(state_.cursors());
  for (const auto& [holder, rule] : rules_) {
    if (has_limit(holder)) co_await enforce(holder, &trees_[holder]);
  }
  take_attached();
  const WallMs now = journal_.now();
  for (auto& [holder, tree] : trees_) {
    if (!has_limit(holder) || pause_.holds(holder)) {
      tree.warnings.clear();
    } else if (tree.queue) {
      tree.warnings = slow_readers(state_, {holder, tree.queue->lifetime(now), tree.newest, mirrors_of(holder)}, now);
    }
  }
}

bool ExpiryService::has_limit(InodeId holder) const {
  const ExpiryRule* rule = state_.expiry().find(holder);
  return rule != nullptr && rule->has_limit() && is_live(state_.names(), holder);
}

Task<> ExpiryService::enforce(InodeId holder, Tree* tree) {
  if (state_.restored().is_unsettled()) co_return;  // the oldest files may have been overwritten since the backup
  bool has_scanned = false;
  for (int turn = 0; turn < kOpsPerTurn && in_doubt_().empty(); ++turn) {
    if (!open_.is_complete()) co_await fail(Code::overloaded, "mounts have more than {} files open", OpenInodes::kMax);
    take_attached();
    co_await measure(tree);
    take_attached();
    if (!tree->queue) {
      if (std::exchange(has_scanned, true) || executor_.now() < tree->next_scan) co_return;
      co_await scan(holder, tree);
      continue;
    }
    if (!has_limit(holder) || has_missed_attached_) co_return;
    ExpireFilesOp op = tree->queue->plan(journal_.now(), tree->doubts);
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
    const std::size_t planned = op.files.size();
    const auto holds = co_await stop_writers(&op);
    const bool is_whole = op.files.size() == planned;
    if (op.files.empty() || !in_doubt_().empty()) co_return;
    if (rules_ != state_.expiry().all()) co_return;  // other entries may be exempt by now
    op.keep = trash_;
    op.mirrors = mirrors_of(holder);
    const Decision done = co_await journal_.commit(std::move(op));
    PROBE("files expired");
    log::write_limited(log::Level::info, "files_expired",
                       {{"path", state_.names().name_of(holder)}, {"files", done.files}});
    if (!is_whole) co_return;
  }
}

Task<std::vector<Result<std::unique_ptr<WriteBarrier::Hold>>>> ExpiryService::stop_writers(ExpireFilesOp* op) {
  const std::vector<ExpireFilesOp::File> planned = std::exchange(op->files, {});
  std::vector<Task<std::unique_ptr<WriteBarrier::Hold>>> raising;
  raising.reserve(planned.size());
  for (const ExpireFilesOp::File& file : planned) raising.push_back(barrier_.raise(file.inode));
  auto holds = co_await all_of(std::move(raising));
  for (std::size_t i = 0; i < planned.size();) {
    const std::size_t kept = op->files.size();
    bool stays = false;
    do {
      if (!holds[i] && holds[i].error().code != Code::conflict)
        log::write_limited(log::Level::warn, "expiry_waits", {{"why", holds[i].error().text()}});
      stays = stays || !holds[i] || open_.holds(state_.names(), planned[i].inode);
      op->files.push_back(planned[i++]);
    } while (i < planned.size() && planned[i].follows);
    if (stays) op->files.resize(kept);
  }
  co_return holds;
}

Task<> ExpiryService::measure(Tree* tree) {
  std::vector<InodeId> due = tree->doubts.take_due(state_, executor_.now());
  if (due.empty()) co_return;
  const HoleSurvey::Files measured = co_await holes_.measure_files(std::move(due));
  for (const auto& [file, found] : measured)
    tree->doubts.note_measured(state_, file, found.bytes, found.is_complete, executor_.now());
}

Task<> ExpiryService::scan(InodeId holder, Tree* tree) {
  const Instant start = executor_.now();
  const WallMs now = journal_.now();
  const auto is_held = [this](InodeId file) { return open_.contains(file) || !barrier_.is_reachable(file); };
  ExpiryQueue queue(state_, is_held, holder, std::max(kQueuedInAll / rules_.size(), kQueuedMin), now);
  const std::uint64_t limit = rules_.at(holder).bytes;
  const auto add = [&](InodeId file) {
    queue.add_file(file, now);
    const bool is_large = !tree->was_scanned && stored_bytes(state_, file) >= limit / kDoubtedShare;
    if (limit > 0 && (is_large || now - state_.names().inode(file)->written < kHolesReportedMs))
      tree->doubts.note(state_, file);
    tree->newest = std::max<WallMs>(tree->newest, state_.names().inode(file)->written);
  };
  ExpiryScan walk{.holder = holder, .on_file = add, .on_exempt = [&](InodeId entry) { queue.add_exempt(entry); }};
  co_await scan_for_expiry(&state_, &executor_, std::move(walk));
  tree->queue.emplace(std::move(queue));
  tree->was_scanned = true;
  tree->scanned = executor_.now();
  tree->next_scan = tree->scanned + kPausePerScan * (tree->scanned - start);
}

}  // namespace gfs::master
