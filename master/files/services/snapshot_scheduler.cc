#include "master/files/services/snapshot_scheduler.h"

#include <algorithm>

#include "base/log.h"
#include "base/map_lookup.h"
#include "base/mutant.h"
#include "base/runtime/chores.h"
#include "base/units.h"
#include "master/state/namespace/path.h"
#include "master/state/namespace/tree_copy.h"

namespace gfs::master {

namespace {

constexpr Duration kTick = 500ms;
constexpr Duration kPauseFirst = 5s, kPauseMax = 5min;  // after failed attempts, each of which may make writers wait
constexpr std::size_t kLabelMax = 180;                  // bytes of a snapshot's name that come from its path

// "/cameras/yard" -> "cameras-yard"
std::string label_of(std::string_view path) {
  if (path == "/") return "root";
  path.remove_prefix(1);
  std::size_t size = std::min(path.size(), kLabelMax);
  while (size > 0 && size < path.size() && (path[size] & 0xc0) == 0x80) --size;  // not inside a UTF-8 character
  std::string label(path.substr(0, size));
  std::ranges::replace(label, '/', '-');
  return label;
}

// "1h", "90m"
std::string interval_text(WallMs every) {
  using Unit = std::pair<WallMs, char>;
  for (const auto& [size, letter] : {Unit{86'400'000, 'd'}, Unit{3'600'000, 'h'}, Unit{60'000, 'm'}, Unit{1000, 's'}}) {
    if (every % size == 0) return fmt::format("{}{}", every / size, letter);
  }
  return fmt::format("{}ms", every);
}

}  // namespace

void SnapshotScheduler::serve(bus::Endpoint& endpoint) {
  endpoint.serve<&SnapshotScheduler::set>(*this);
  endpoint.serve<&SnapshotScheduler::lock>(*this);
  endpoint.serve<&SnapshotScheduler::list>(*this);
}

Task<> SnapshotScheduler::run() {
  while (true) {
    co_await sleep_for_chore(executor_, kTick);
    std::vector<Key> keys;
    for (const auto& [key, schedule] : state_.schedules().all()) keys.push_back(key);
    for (const Key& key : keys) {
      if (failures_.contains(key) && executor_.now() < failures_.at(key).again) continue;
      const Result<> done = co_await maintain(key).outcome();
      if (done || find(key) == nullptr) {
        failures_.erase(key);
      } else {
        note_failure(key, done.error());
      }
    }
    std::erase_if(failures_, [this](const auto& one) { return find(one.first) == nullptr; });
  }
}

Task<bus::Done> SnapshotScheduler::set(bus::SetSnapshotSchedule ask, bus::Caller caller) {
  SetScheduleOp op{ask.path, ask.every_ms, ask.keep};
  const std::uint32_t digest = digest_of(op);
  op.despite_lock = !caller.sender || caller.role == bus::kAdmin;
  (void)co_await journal_.commit(op, caller.request, digest, caller.index);
  // An operator who has removed the cause of a failure need not wait for the next attempt.
  if (const auto failure = failures_.find({op.path, op.every}); failure != failures_.end()) failure->second.again = {};
  std::erase_if(failures_, [this](const auto& one) { return find(one.first) == nullptr; });
  co_return bus::Done{};
}

Task<bus::Done> SnapshotScheduler::lock(bus::LockSnapshots ask, bus::Caller caller) {
  if (!ask.name.empty() && !ask.path.empty())
    co_await fail(Code::invalid_argument, "name a snapshot or a schedule, but not both");
  if (ask.name.size() > kComponentMax)
    co_await fail(Code::invalid_argument, "the name of a snapshot has at most {} bytes", kComponentMax);
  if (!ask.path.empty()) (void)co_await split_path(ask.path);
  const LockSnapshotsOp op{ask};
  if (!ask.name.empty() || !ask.path.empty()) (void)co_await journal_.commit(op, caller.request, 0, caller.index);
  for (auto& [key, failure] : failures_) failure.again = {};
  co_return bus::Done{};
}

Task<bus::ListSnapshotSchedules::Reply> SnapshotScheduler::list(bus::ListSnapshotSchedules, bus::Caller) {
  bus::ListSnapshotSchedules::Reply reply;
  for (const auto& [key, schedule] : state_.schedules().all()) {
    reply.schedules.push_back({.path = key.path,
                               .every_ms = key.every,
                               .keep = schedule.keep,
                               .snapshots = static_cast<std::uint32_t>(schedule.snapshots.size()),
                               .newest = schedule.snapshots.empty() ? "" : name_of_snapshot(schedule.snapshots.back()),
                               .due_in_ms = std::max<WallMs>(schedule.due - journal_.now(), 0),
                               .error = failures_.contains(key) ? failures_.at(key).why : "",
                               .locked = schedule.locked});
  }
  co_return reply;
}

const SnapshotSchedules::Schedule* SnapshotScheduler::find(const Key& key) const {
  return find_or_null(state_.schedules().all(), key);
}

Task<> SnapshotScheduler::maintain(Key key) {
  co_await delete_surplus(key);
  const auto is_due = [&] { return find(key) != nullptr && find(key)->due <= journal_.now(); };
  if (!is_due()) co_return;
  const Result<InodeId> head = state_.names().find(key.path);
  if (head && state_.names().inode(*head)->type == FileType::link)
    co_await fail(Code::refused, "{} is a symbolic link, so its snapshot would hold no data; schedule its target",
                  key.path);
  if (head) co_await writers_.yield_to(*head);
  if (!is_due()) co_return;
  CopyRequest request{.source = key.path, .target = unused_name(key), .named = true, .every = key.every};
  request.digest = digest_of(SnapshotOp{request.source, request.target, true, 0});
  // The previous leader may have begun this snapshot.
  const std::optional<PendingCopy>& pending = state_.names().pending_copy();
  if (pending && pending->request.source == key.path && pending->request.every == key.every) request = pending->request;
  const WallMs due = find(key)->due;
  Result<Decision> made = co_await snapshots_.copy(request).outcome();
  if (made) {
    log::info("snapshot_made", {{"source", key.path},
                                {"path", path_of_copy(request.target, true)},
                                {"files", made->files},
                                {"chunks", made->handle.value}});
  } else if (find(key) != nullptr && find(key)->due == due) {  // otherwise another request has completed it
    co_await fail(std::move(made));
  }
  co_await delete_surplus(key);
}

Task<> SnapshotScheduler::delete_surplus(Key key) {
  const auto surplus = [this, &key] {
    const SnapshotSchedules::Schedule* schedule = find(key);
    if (schedule == nullptr || schedule->snapshots.size() <= schedule->keep) return InodeId{};
    return MUTANT("schedule_keeps_all") ? InodeId{} : schedule->snapshots.front();
  };
  for (InodeId head = surplus(); head.value != 0; head = surplus()) {
    // An operator may delete a snapshot, reuse its name, or change the schedule at the same time.
    const Journal::Condition unchanged = [&]() -> Result<> {
      if (surplus() == head) return {};
      return fail(Code::conflict, "the schedule has changed");
    };
    // A snapshot has a time of the wall clock, which may have been set back since.
    const WallMs taken =
        state_.pack_holds().backup_has(head) ? 0 : state_.names().snapshots().find(head)->time - journal_.ahead();
    const bool hold = state_.pack_holds().backup_needs(taken, journal_.now());
    const RemoveSnapshotOp op{name_of_snapshot(head), hold && !MUTANT("expired_snapshot_not_held"), find(key)->locked};
    Result<Decision> removed = co_await journal_.commit_if(unchanged, op).outcome();
    if (!removed && removed.error().code != Code::conflict) co_await fail(std::move(removed));
  }
}

// "cameras-yard-1h-20261124T020000Z". A wall clock that was set back can repeat a time, so a number may follow.
std::string SnapshotScheduler::unused_name(const Key& key) const {
  std::string time = format_wall(executor_.wall_now());
  std::erase_if(time, [](char letter) { return letter == '-' || letter == ':'; });
  const std::string first = fmt::format("{}-{}-{}", label_of(key.path), interval_text(key.every), time);
  const Namespace& names = state_.names();
  std::string name = first;
  for (int number = 2; names.child(names.snapshots().directory(), name).value != 0; ++number)
    name = fmt::format("{}-{}", first, number);
  return name;
}

std::string SnapshotScheduler::name_of_snapshot(InodeId head) const {
  const std::string path = state_.names().path_of(head);
  return path.substr(path.rfind('/') + 1);
}

void SnapshotScheduler::note_failure(const Key& key, const Error& error) {
  log::write_limited(log::Level::warn, "scheduled_snapshot_failed", {{"path", key.path}, {"why", error.text()}});
  Failure& failure = failures_[key];
  failure.why = error.message;
  failure.pause = std::clamp(2 * failure.pause, kPauseFirst, kPauseMax);
  failure.again = executor_.now() + failure.pause;
}

}  // namespace gfs::master
