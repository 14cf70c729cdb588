#include "master/files/mounts/session_service.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/log.h"
#include "base/map_lookup.h"
#include "base/runtime/chores.h"
#include "master/files/mounts/mount_caller.h"
#include "master/files/mounts/mount_space.h"
#include "master/log/monitoring/counters.h"
#include "master/state/mounts/inode_records.h"

namespace gfs::master {

namespace {

constexpr Duration kSessionsTick = 1s;
constexpr Duration kSilenceMax = 24h;
constexpr Duration kRenewInLogEvery = 1h;
constexpr std::size_t kMountsPageBytesMax = 256 << 10;

// A token or an exclusive lock would count as a write when the session is fenced.
Result<> restrict_to_reader(const MountSessions& sessions, bus::MountApply& batch) {
  std::size_t more = 0;
  for (bus::MountStep& step : batch.steps) {
    if (step.kind != bus::MountStep::Kind::lock || std::ranges::any_of(step.locks, &bus::FileLock::exclusive))
      return fail(Code::not_allowed, "a reader's key can only take shared locks");
    step.flags = 0;
    const HeldLocks* held = find_or_null(sessions.holders(step.inode), batch.mount);
    more += step.locks.size() - std::min(step.locks.size(), held == nullptr ? 0 : held->locks.size());
  }
  const MountSession& session = *sessions.find(batch.mount);
  constexpr std::size_t kShare = MountSessions::kLimitedShare.locks;
  if (more > 0 && batch.number > session.number && sessions.share_of(session.key).locks + more > kShare)
    return fail(Code::too_large, "the mounts of this key have reached the limit of {} locks", kShare);
  return {};
}

}  // namespace

void SessionService::serve(bus::Endpoint& endpoint) {
  endpoint.serve<&SessionService::open>(*this);
  endpoint.serve<&SessionService::close>(*this);
  endpoint.serve<&SessionService::apply>(*this);
  endpoint.serve<&SessionService::list>(*this);
}

Task<> SessionService::run() {
  while (true) {
    co_await sleep_for_chore(executor_, kSessionsTick);
    const Result<> done = co_await maintain().outcome();
    if (!done) log::write_limited(log::Level::warn, "mounts_not_maintained", {{"why", done.error().text()}});
  }
}

void SessionService::observe(Sheet& sheet) const {
  bus::MountCounters sum;
  std::size_t silent = 0;
  for (const auto& [mount, session] : state_.mounts().all()) {
    const bus::MountCounters one = leases_.counters(mount);
    for (const auto field :
         {&bus::MountCounters::requests, &bus::MountCounters::errors, &bus::MountCounters::bytes_read,
          &bus::MountCounters::bytes_written, &bus::MountCounters::unsent_bytes, &bus::MountCounters::open_files,
          &bus::MountCounters::inodes})
      sum.*field += one.*field;
    silent += leases_.expired(mount) ? 1 : 0;
  }
  sheet.gauge("gfs_mounts", "Sessions of mounts, by the state of their lease.", state_.mounts().all().size() - silent,
              {{"state", "alive"}});
  sheet.gauge("gfs_mounts", {}, silent, {{"state", "silent"}});
  sheet.gauge("gfs_mount_locked_files", "Files on which a mount has a lock or the token.",
              state_.mounts().locked_files());
  sheet.counter("gfs_mount_fences_total", "Times that this master took the locks from a mount.", counted.mounts_fenced);
  // These are gauges because the sums fall when a mount ends.
  sheet.gauge("gfs_mount_requests", "Kernel requests that the present mounts have served.", sum.requests);
  sheet.gauge("gfs_mount_errors", "Errors that the present mounts have logged.", sum.errors);
  sheet.gauge("gfs_mount_read_bytes", "Bytes that were read through the present mounts.", sum.bytes_read);
  sheet.gauge("gfs_mount_written_bytes", "Bytes that were written through the present mounts.", sum.bytes_written);
  sheet.gauge("gfs_mount_unsent_bytes", "Written bytes that mounts have not sent yet.", sum.unsent_bytes);
  sheet.gauge("gfs_mount_open_files", "Files that are open in mounts.", sum.open_files);
  sheet.gauge("gfs_mount_inodes", "Inodes that mounts have in memory.", sum.inodes);
}

Task<bus::Done> SessionService::open(bus::MountOpen ask, bus::Caller caller) {
  const bool limited = !limit_of(caller).empty() || is_reader(caller);
  OpenMountOp op{ask.mount, key_name_of(caller), std::move(ask.host), std::move(ask.mountpoint), std::move(ask.path),
                 limited};
  const bool key_full = limited && state_.mounts().share_of(op.key).sessions >= MountSessions::kLimitedShare.sessions;
  if ((key_full || state_.mounts().all().size() >= MountSessions::kMax) && state_.mounts().find(ask.mount) == nullptr)
    co_await make_room(key_full ? op.key : std::string());
  (void)co_await journal_.commit(std::move(op), {}, 0, caller.index);
  co_await leases_.renew(ask.mount, is_reader(caller));
  co_return bus::Done{};
}

Task<bus::Done> SessionService::close(bus::MountClose ask, bus::Caller caller) {
  if (ask.evict) {
    if (caller.sender && caller.role != bus::kAdmin)
      co_await fail(Code::not_allowed, "evicting a mount needs an admin's key");
    co_await fence_.evict(ask.mount);
    co_return bus::Done{};
  }
  (void)co_await state_.mounts().find(ask.mount, key_name_of(caller));
  const CloseMountOp op{ask.mount};
  Result<Decision> closed = co_await journal_.commit(op, {}, 0, caller.index).outcome();
  if (!closed && closed.error().code != Code::conflict) co_await fail(std::move(closed));
  if (!closed) co_await fence_.evict(ask.mount);  // a fence has begun, and must be completed
  leases_.tell_news(ask.mount);
  leases_.tell_locks();
  co_return bus::Done{};
}

Task<bus::MountApply::Reply> SessionService::apply(bus::MountApply ask, bus::Caller caller) {
  const Instant arrived = executor_.now();
  MountBatchOp op{ask.mount,           ask.term,         ask.number,         {},
                  key_name_of(caller), limit_of(caller), defaults_.replicas, defaults_.trash};
  (void)co_await state_.mounts().find(ask.mount, op.key);
  if (is_reader(caller)) co_await restrict_to_reader(state_.mounts(), ask);
  co_await leases_.renew(ask.mount, is_reader(caller));
  for (bus::MountStep& step : ask.steps) {
    // The refusal goes through the log, because another copy of this batch may be on its way there.
    if (step.kind == bus::MountStep::Kind::store && !packs_.may_store(step, caller)) step.pack = {};
  }
  for (std::size_t i = 0; i < std::min(ask.steps.size(), ask.epochs.size()); ++i) {
    if (ask.steps[i].kind == bus::MountStep::Kind::set && !state_.check_epoch(ask.epochs[i])) ask.steps[i].flags = 0;
  }
  op.steps = ask.steps;
  const Decision decision = co_await journal_.commit(std::move(op), {}, 0, caller.index);
  bus::MountApply::Reply reply;
  reply.stamp = bus::stamp_of(state_.epoch(), state_.index());
  reply.results = decision.batch->results;
  reply.records = records_of(ask.steps, reply.results, limit_of(caller));
  for (bus::InodeRecord& record : reply.records) add_room(record, state_, servers_, executor_.now());
  if (!ask.steps.empty()) {
    const bus::MountStep& last = ask.steps.back();
    const InodeId place = last.entry.directory.value != 0 ? last.entry.directory : last.inode;
    reply.lease = subtrees_.grant(ask.lease, place, limit_of(caller), arrived);
  }
  bool locks = false;
  for (std::size_t i = 0; i < std::min(ask.steps.size(), reply.results.size()); ++i) {
    const bus::MountStep& step = ask.steps[i];
    if (reply.results[i].code != 0) continue;
    if (step.kind == bus::MountStep::Kind::store) packs_.note_stored(step.pack, step.offset + step.size);
    locks = locks || step.kind == bus::MountStep::Kind::lock;
  }
  if (!locks) co_return reply;
  (void)leases_.recalled(ask.mount);  // forgets the recalls of the tokens that came back
  leases_.forget_admitted(ask.mount);
  leases_.tell_locks();
  co_return reply;
}

Task<bus::ListMounts::Reply> SessionService::list(bus::ListMounts ask, bus::Caller) {
  bus::ListMounts::Reply reply;
  std::size_t bytes = 0;
  const auto& sessions = state_.mounts().all();
  for (auto at = sessions.upper_bound(ask.after); at != sessions.end(); ++at) {
    reply.more = bytes > kMountsPageBytesMax;
    if (reply.more) break;
    const auto& [mount, session] = *at;
    reply.mounts.push_back({mount, session.host, session.mountpoint, session.path, session.key,
                            to_ms(leases_.silence(mount)), session.files.size(), leases_.counters(mount),
                            leases_.version(mount)});
    bytes += sizeof(bus::ListMounts::Mount) + session.host.size() + session.mountpoint.size() + session.path.size();
  }
  co_return reply;
}

Task<> SessionService::make_room(std::string key) {
  const auto may_end = [this](std::uint64_t mount) {
    const MountSession* session = state_.mounts().find(mount);
    return session != nullptr && session->files.empty() && leases_.expired(mount);
  };
  CloseMountOp op;
  std::pair<Duration, WallMs> longest{};
  for (const auto& [mount, session] : state_.mounts().all()) {
    const std::pair<Duration, WallMs> silence{leases_.silence(mount), journal_.now() - session.noted};
    if ((!key.empty() && session.key != key) || !may_end(mount) || silence <= longest) continue;
    longest = silence;
    op.mount = mount;
  }
  if (op.mount == 0) co_return;
  Journal::Condition still_idle = [may_end, mount = op.mount]() -> Result<> {
    if (may_end(mount)) return {};
    return fail(Code::conflict, "mount {:016x} is in use again", mount);
  };
  (void)co_await journal_.commit_if(std::move(still_idle), op).outcome();
}

// The log learns of a session's requests only once in kRenewInLogEvery. Its silence is counted from then, so that it does
// not begin again with each leader.
Task<> SessionService::maintain() {
  leases_.forget_ended();
  RenewMountsOp renew;
  std::vector<std::uint64_t> to_fence, abandoned;
  std::set<std::uint64_t> silent, newly_silent;
  bool due = false;
  for (const auto& [mount, session] : state_.mounts().all()) {
    if (leases_.expired(mount)) silent.insert(mount);
    if (leases_.expired(mount) && !silent_.contains(mount)) newly_silent.insert(mount);
    const WallMs unlogged = journal_.now() - session.noted;
    const bool used = leases_.heard(mount) && leases_.silence(mount) < kRenewInLogEvery;
    if (used) renew.mounts.push_back(mount);
    due = due || (used && unlogged > to_ms(kRenewInLogEvery));
    if (session.revoked || (leases_.is_withheld(mount) && leases_.expired(mount))) to_fence.push_back(mount);
    if (!used && unlogged > to_ms(kSilenceMax + kRenewInLogEvery) && leases_.expired(mount)) abandoned.push_back(mount);
  }
  for (const std::uint64_t mount : to_fence) fence_.start(mount);
  silent_ = std::move(silent);
  if (!newly_silent.empty()) co_await announce_overwrites(std::move(newly_silent));
  if (due) (void)co_await journal_.commit(std::move(renew));
  if (!abandoned.empty() && leases_.expired(abandoned.front())) co_await fence_.evict(abandoned.front());
}

Task<> SessionService::announce_overwrites(std::set<std::uint64_t> mounts) {
  for (const auto& [file, writer] : state_.claims().overwriting()) {
    const Inode* inode = state_.names().inode(file);
    if (!mounts.contains(writer) || inode == nullptr || inode->size == 0) continue;
    const SetSizeOp op{.inode = file, .changed = true, .evidence = WriteEvidence::primary_report(inode->ctime_ns)};
    (void)co_await journal_.commit(op).outcome();
  }
}

std::vector<bus::InodeRecord> SessionService::records_of(const std::vector<bus::MountStep>& steps,
                                                         const StepResults& results, std::string_view limit) const {
  std::set<InodeId> inodes;
  for (const bus::MountStep& step : steps) inodes.insert({step.inode, step.entry.directory, step.to.directory});
  for (const bus::MountApply::StepResult& result : results) inodes.insert({result.inode, result.replaced});
  inodes.erase(InodeId{});
  std::vector<bus::InodeRecord> records;
  for (const InodeId inode : inodes) {
    if (check_visible(state_.names(), inode, limit)) records.push_back(record_of(state_, inode));
  }
  return records;
}

}  // namespace gfs::master
