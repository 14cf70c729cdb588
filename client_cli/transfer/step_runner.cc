#include "client_cli/transfer/step_runner.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include "base/escape.h"
#include "client_cli/transfer/paths.h"
#include "client_cli/transfer/target/descriptions.h"

namespace gfs::transfer {

using Action = Step::Action;

namespace {

constexpr std::uint64_t kSmallBytes = 4 << 20;  // of small files that are sent together
constexpr std::size_t kMissingDirectoriesMax = 1000;

Entry entry_at_target(const Step& step) {
  Entry entry{step.node};
  entry.name = step.to;
  return entry;
}

Task<Moved> remove(Target& target, const Step& step) {
  const std::optional<std::uint64_t> now = co_await fingerprint_of(target, step.to);
  if (!now) co_return Moved{.files = 0};
  if (*now != step.fingerprint)
    co_await fail(Code::conflict, "{} was not deleted: it changed during the copy", step.to);
  co_await target.remove(step.to);
  co_return Moved{};
}

}  // namespace

Result<> StepRunner::run(const std::vector<Step>& batch, const std::function<void()>& top_made) {
  Result<> ran;
  const auto each = [&](Action action, std::uint64_t* count = nullptr) {
    if (ran) ran = run_each(select(batch, action), count);
  };
  if (route_.to_disk()) each(Action::open_directory);
  each(Action::change_case);
  if (ran) ran = make_directories(select(batch, Action::make_directory), top_made);
  each(Action::make_link, &done_.files);
  if (ran) ran = send_files(select(batch, Action::send));
  each(Action::set_attributes);
  each(Action::change_type);
  each(Action::remove, &deleted_);
  each(Action::finish_directory);
  if (!ran) return ran;
  if (route_.to_disk()) sync(batch);
  if (done_.halted() || missing_directories_.size() > kMissingDirectoriesMax) {
    return fail(Code::unavailable, "too many failures");
  }
  return {};
}

Result<> StepRunner::discard(const std::vector<Step>& changes) {
  for (const Step& step : changes) {
    Result<> removed =
        host_.run_to_end<void>([&](Filesystem& filesystem) { return route_.target(filesystem).discard(step.from); });
    if (removed) continue;
    host_.warn(fmt::format("the incomplete copy {} could not be removed", escape_for_terminal(step.from)));
    return removed;
  }
  return {};
}

void StepRunner::report(const Error& error) {
  if (progress_) progress_->clear();
  host_.failed(verb_, error, {});
  done_.note_failure(error.code);
}

StepRunner::Batch StepRunner::select(const std::vector<Step>& batch, Action action) const {
  Batch selected;
  for (const Step& step : batch) {
    if (step.action == action && !is_in_missing_directory(step.to)) selected.push_back(&step);
  }
  return selected;
}

Result<> StepRunner::run_each(const Batch& batch, std::uint64_t* count) {
  std::vector<FileJob> jobs;
  for (const Step* step : batch) {
    jobs.push_back({step->to, 0, [this, step](Filesystem& filesystem) { return perform(filesystem, *step); }});
  }
  const std::uint64_t files = done_.files;
  Result<> ran = run_jobs(host_, verb_, std::move(jobs), done_);
  const std::uint64_t succeeded = std::exchange(done_.files, files) - files;
  if (count != nullptr) *count += succeeded;
  return ran;
}

// One level at a time, so that each directory is created after its parent.
Result<> StepRunner::make_directories(const Batch& directories, std::function<void()> top_made) {
  std::map<std::ptrdiff_t, Batch> levels;
  for (const Step* step : directories)
    levels[std::ranges::count(step->to, '/') - (step->to.ends_with('/') ? 1 : 0)].push_back(step);
  for (auto& [depth, level] : levels) {
    std::erase_if(level, [this](const Step* step) { return is_in_missing_directory(step->to); });
    Result<> made = run_each(level);
    if (top_made) std::exchange(top_made, {})();
    if (!made) return made;
  }
  if (top_made) top_made();
  return {};
}

Result<> StepRunner::send_files(const Batch& files) {
  if (files.empty()) return {};
  if (!progress_) progress_ = host_.begin_progress(label_);
  ProgressSink& progress = *progress_;
  // Files that are stored together get the replica count of their directories.
  const bool batches = route_.settings().kind == Route::upload && route_.settings().replicas == 0 && files.size() > 1;
  std::vector<FileJob> jobs;
  std::vector<Step> small;
  std::uint64_t bytes = 0;  // of the small files
  const auto add_small = [&] {
    if (small.empty()) return;
    const std::string name = small.front().from;
    auto together = [this, &progress, group = std::exchange(small, {})](Filesystem& filesystem) {
      return upload_small(route_.target(filesystem), progress, group, route_.settings().replace);
    };
    jobs.push_back({name, std::exchange(bytes, 0), std::move(together)});
  };
  for (const Step* step : files) {
    const std::uint64_t size = step->node.size;
    progress.expect_file(size);
    if (batches && size <= Filesystem::kSmallFile) {
      if (small.size() == Filesystem::kStoredAtOnce || bytes + size > kSmallBytes) add_small();
      small.push_back(*step);
      bytes += size;
      continue;
    }
    auto alone = [this, &progress, step, group = route_.join_group(*step)](Filesystem& filesystem) -> Task<Moved> {
      Moved moved = co_await route_.send(filesystem, progress, *step, group.get());
      progress.add_file();
      co_return moved;
    };
    jobs.push_back({step->from, size, std::move(alone)});
  }
  add_small();
  return run_jobs(host_, verb_, std::move(jobs), done_,
                  route_.to_disk() ? Settle([this] { return route_.disk().publish(); }) : Settle());
}

void StepRunner::sync(const std::vector<Step>& batch) {
  std::set<std::string> changed;
  for (const Step& step : batch) changed.insert(step.action == Action::finish_directory ? step.to : parent_of(step.to));
  const Result<> synced = force_directories({changed.begin(), changed.end()});
  if (!synced) report(synced.error());
}

bool StepRunner::is_in_missing_directory(std::string_view path) const {
  if (missing_directories_.empty()) return false;
  while (!missing_directories_.contains(path)) {
    const std::size_t slash = path.substr(0, path.size() - 1).rfind('/');
    if (slash == std::string_view::npos || path.size() == 1) return false;
    if (missing_directories_.contains(path.substr(0, slash + 1))) return true;  // a top with a trailing slash
    path = path.substr(0, std::max<std::size_t>(slash, 1));
  }
  return true;
}

Task<Moved> StepRunner::perform(Filesystem& filesystem, const Step& step) {
  Target& target = route_.target(filesystem);
  switch (step.action) {
    case Action::open_directory:
      open_directory(step.to);
      break;
    case Action::change_case: {
      // A direct rename has no effect on some file systems, because both names refer to the same file.
      const std::string aside = temporary_beside(step.to);
      co_await target.rename(step.from, aside);
      co_await target.rename(aside, step.to);
      break;
    }
    case Action::make_directory:
      co_await make_directory(target, step);
      if (route_.settings().kind != Route::within_cluster) break;
      if (auto source = co_await filesystem.stat_at_master(step.from).outcome();
          source ? source->xattrs : source.error().code != Code::not_found)
        co_await copy_xattrs(filesystem, co_await std::move(source), co_await filesystem.stat_at_master(step.to));
      break;
    case Action::make_link:
      co_await target.make_link(entry_at_target(step), route_.settings().replace || step.exists);
      break;
    case Action::set_attributes:
    case Action::finish_directory:
      co_await target.set_attributes(entry_at_target(step));
      break;
    case Action::change_type:
      co_await remove(target, step);
      co_await target.rename(step.from, step.to);
      break;
    case Action::remove:
      co_return co_await remove(target, step);
    case Action::send:
    case Action::skip_special:
      break;
  }
  co_return Moved{};
}

// Other users cannot enter the directory until it has its own mode.
Task<> StepRunner::make_directory(Target& target, const Step& step) {
  Target::NewDirectory directory{step.to, step.node.name.empty(), step.node.attributes.mode != bus::Attributes::kKeep};
  Result<> made = co_await target.make_directory(directory).outcome();
  if (!made && made.error().code == Code::already_exists && merges_ && std::exchange(directory.is_top, false))
    made = co_await target.make_directory(directory).outcome();
  if (!made) missing_directories_.insert(step.to);
  co_await std::move(made);
}

}  // namespace gfs::transfer
