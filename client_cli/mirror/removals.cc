#include "client_cli/mirror/removals.h"

#include <algorithm>
#include <tuple>

#include "base/probe.h"

namespace gfs::mirror {

Task<> Removals::flush() {
  constexpr std::size_t kConcurrentRemovals = 32;
  // An event and a walk may both have noted a name, which must count once. The older cause stays.
  std::ranges::sort(noted_, {}, [](const Work& work) { return std::tie(work.name, work.since, work.id); });
  std::vector<Work> all;
  for (Work& work : std::exchange(noted_, {})) {
    if (all.empty() || all.back().name != work.name) {
      all.push_back(std::move(work));
    } else {
      all.back().scan = all.back().scan || work.scan;
      all.back().expired = all.back().expired || work.expired;
      context_.backlog.finish(std::move(work));
    }
  }
  const auto assess_one = [this](const Work& work) { return assess(work.name, is_confirmed(work)); };
  const auto sizes = co_await for_all<std::optional<Files>>(all, kConcurrentRemovals, assess_one);
  std::optional<Files> unconfirmed;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (!sizes[i] || !*sizes[i] || is_confirmed(all[i])) continue;
    unconfirmed = unconfirmed.value_or(Files()) + **sizes[i];
  }
  const Result<bool> admitted = unconfirmed ? co_await admit(*unconfirmed).outcome() : false;

  Semaphore slots(kConcurrentRemovals);
  TaskGroup removing;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const Work& work = all[i];
    if (!sizes[i] || !*sizes[i]) {
      context_.finish(work, sizes[i] ? Result<>() : fail(sizes[i].error()));
    } else if (is_confirmed(work) || admitted == true) {
      removing.spawn(with_slot(slots, remove(work.name, **sizes[i])),
                     [this, &work](const Result<>& done) { context_.finish(work, done); });
    } else if (admitted) {
      context_.backlog.hold(work);
    } else {
      context_.finish(work, fail(admitted.error()));
    }
  }
  co_await removing.idle();
}

Task<bool> Removals::make_way(Entry there, Work work) {
  const Files files = co_await files_in(there, is_confirmed(work));
  if (!is_confirmed(work) && !co_await admit(files)) {
    work.deep = true;
    context_.backlog.hold(std::move(work));
    co_return false;
  }
  co_await remove(there.name, files);
  co_return true;
}

// If the parent is missing too, its own removal covers the name. That also spares everything if the source is gone.
Task<std::optional<Removals::Files>> Removals::assess(std::string name, bool confirmed) {
  const std::optional<Entry> source = co_await context_.source.find(name);
  if (source && source->special.empty()) co_return std::nullopt;
  const std::optional<Entry> parent = co_await context_.source.find(parent_name(name));
  if (!parent || !parent->is_directory()) co_return std::nullopt;
  std::optional<Entry> there = co_await context_.target.find(std::move(name));
  if (!there) co_return std::nullopt;
  co_return co_await files_in(*std::move(there), confirmed);
}

Task<Removals::Files> Removals::files_in(Entry there, bool confirmed) {
  if (!confirmed && !marker_.held) co_await look_for_other_mirror(there);
  const std::uint64_t files = there.is_directory() ? co_await context_.target.count_files(there.name) : 1;
  const bool is_recent = std::abs(context_.executor.wall_now() - std::max<WallMs>(there.attributes.mtime_ms, 0)) <
                         to_ms(Turnover::kPeriod);
  co_return is_recent ? Files{.recent = files} : Files{.old = files};
}

Task<> Removals::look_for_other_mirror(Entry there) {
  const auto check = [this](const Entry& entry) {
    if (!entry.name.ends_with("/" + kMarkerName) || std::exchange(found_other_mirror_, true)) return;
    context_.options.warn(
        fmt::format("removals are held, because {} in the target belongs to another mirror", parent_name(entry.name)));
  };
  check(there);
  for (auto pages = pages_of(context_.target, there.name);
       there.is_directory() && !found_other_mirror_ && pages.more();) {
    for (const Entry& entry : co_await pages.next()) check(entry);
  }
}

Task<bool> Removals::admit(Files files) {
  bool holds = std::exchange(found_other_mirror_, false);
  if (marker_.held) co_return false;
  co_await context_.check_source_unchanged();  // or the names only seem to be missing
  Turnover& turnover = context_.totals.turnover;
  const std::uint64_t total = turnover.removals(context_.executor.now()) + files.total();
  if (!holds && total > context_.options.free_removals) {
    const std::uint64_t remaining = co_await context_.source.count_files("");
    holds = total * 100 > (remaining + total) * context_.options.free_percent;
  }
  if (holds) {
    PROBE("a mirror held a mass deletion");
    marker_.hold(context_.executor.wall_now());
    turnover.forget_removals();
    co_await context_.marker_file.save();
    co_return false;
  }
  turnover.note_removed(files, context_.executor.now());
  co_return true;
}

Task<> Removals::remove(std::string name, Files files) {
  co_await context_.kept.erase(std::move(name), Deletion::to_trash);
  context_.totals.removed += files.total();
}

Task<> Removals::note_emptied(std::string name) {
  constexpr std::uint64_t kEmptiedMin = 5;
  const std::uint64_t emptied = context_.totals.turnover.note_emptied(name, context_.executor.now());
  const WallMs now = context_.executor.wall_now();
  if (emptied < kEmptiedMin || marker_.warns_of_emptied(now) || 2 * emptied <= co_await context_.source.count_files(""))
    co_return;
  marker_.emptied_ms = now;
  co_await context_.marker_file.save();
}

}  // namespace gfs::mirror
