#include "client_cli/client/mirror/removals.h"

#include <algorithm>
#include <tuple>

#include "base/probe.h"

namespace gfs::mirror {

namespace {

constexpr std::uint64_t kFreePercent = 5;
constexpr std::size_t kConcurrentRemovals = 32;

}  // namespace

Task<> Removals::flush() {
  // An event and a walk may both have noted a name, which must count once. The older cause stays.
  std::ranges::sort(noted_, {}, [](const Work& work) { return std::tie(work.name, work.since, work.id); });
  std::vector<Work> all;
  for (Work& work : std::exchange(noted_, {})) {
    if (all.empty() || all.back().name != work.name) {
      all.push_back(std::move(work));
    } else {
      all.back().scan = all.back().scan || work.scan;
      context_.backlog.finish(std::move(work));
    }
  }
  Semaphore slots(kConcurrentRemovals);
  std::vector<Task<std::optional<std::uint64_t>>> assessments;
  assessments.reserve(all.size());
  for (const Work& work : all) assessments.push_back(with_slot(slots, assess(work.name)));
  const std::vector<Result<std::optional<std::uint64_t>>> sizes = co_await all_of(std::move(assessments));
  std::optional<std::uint64_t> unconfirmed;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (sizes[i] && *sizes[i] && !is_confirmed(all[i])) unconfirmed = unconfirmed.value_or(0) + **sizes[i];
  }
  Result<bool> admitted = false;
  if (unconfirmed) admitted = co_await admit(*unconfirmed).outcome();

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
  const std::uint64_t files = co_await files_in(there);
  if (!is_confirmed(work) && !co_await admit(files)) {
    work.deep = true;
    context_.backlog.hold(std::move(work));
    co_return false;
  }
  co_await remove(there.name, files);
  co_return true;
}

// If the parent is missing too, its own removal covers the name. That also spares everything if the source is gone.
Task<std::optional<std::uint64_t>> Removals::assess(std::string name) {
  const std::optional<Entry> source = co_await context_.source.find(name);
  if (source && source->special.empty()) co_return std::nullopt;
  const std::optional<Entry> parent = co_await context_.source.find(parent_name(name));
  if (!parent || !parent->is_directory()) co_return std::nullopt;
  std::optional<Entry> there = co_await context_.target.find(std::move(name));
  if (!there) co_return std::nullopt;
  co_return co_await files_in(*std::move(there));
}

Task<std::uint64_t> Removals::files_in(Entry there) {
  if (!there.is_directory()) co_return 1;
  co_return co_await context_.target.count_files(there.name);
}

Task<bool> Removals::admit(std::uint64_t files) {
  Marker& marker = context_.marker_file.marker;
  if (marker.held) co_return false;
  // The names may seem to be missing because the source was restored or replaced during this round.
  ClusterTree source(context_.source.filesystem(), context_.options.source);
  const std::optional<Entry> top = co_await source.find("");
  if (!top || top->inode.value != marker.inode || (co_await source.position()).epoch != marker.source_epoch)
    co_await fail(Code::unavailable, "the source was restored or replaced");
  const Instant now = context_.executor.now();
  auto& recent = context_.totals.recent_removals;
  while (!recent.empty() && now - recent.front().first > 1h) recent.pop_front();
  std::uint64_t total = files;
  for (const auto& [minute, count] : recent) total += count;
  if (total > context_.options.free_removals) {
    const std::uint64_t remaining = co_await context_.source.count_files("");
    if (total * 100 > (remaining + total) * kFreePercent) {
      PROBE("a mirror held a mass deletion");
      marker.held = true;
      recent.clear();
      co_await context_.marker_file.save();
      co_return false;
    }
  }
  if (recent.empty() || now - recent.back().first > 1min) recent.emplace_back(now, 0);
  recent.back().second += files;
  co_return true;
}

Task<> Removals::remove(std::string name, std::uint64_t files) {
  co_await context_.target.remove(std::move(name));
  context_.totals.removed += files;
}

}  // namespace gfs::mirror
