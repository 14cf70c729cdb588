#include "client_cli/transfer/tree_copy.h"

#include <array>
#include <utility>

#include "client_cli/transfer/local/local_tree.h"

namespace gfs::transfer {

using Action = Step::Action;

namespace {

// The memory for the steps of one batch. With short paths, that is about 10,000 steps.
constexpr std::size_t kBatchBytes = 4 << 20;

// The actions that a dry run prints, in this order for each batch.
constexpr std::array<std::pair<Action, std::string_view>, 7> kShown{{{Action::change_type, "delete"},
                                                                     {Action::change_case, "rename"},
                                                                     {Action::make_directory, "mkdir"},
                                                                     {Action::make_link, "link"},
                                                                     {Action::send, "send"},
                                                                     {Action::set_attributes, "attributes"},
                                                                     {Action::remove, "delete"}}};

}  // namespace

TreeCopy::TreeCopy(Host& host, Route::Settings route, CopyOptions options)
    : host_(host),
      route_(host, std::move(route), options.choice.update),
      options_(std::move(options)),
      planner_(options_.choice, options_.sources_overlap,
               {.emit = [this](Step step) { return take(std::move(step)); },
                .refuse = [this](Error error) { refuse(route_.to_disk() ? on_this_machine(std::move(error)) : error); },
                .find_alias = std::bind_front(&Route::find_alias, &route_),
                .is_outdated = std::bind_front(&Route::is_outdated, &route_)}),
      runner_(host, options_.verb, options_.label, route_) {}

void TreeCopy::add(TreeCursor& source, TreeCursor& target, std::function<void()> created) {
  if (stop_) return;
  const bool directory = source.current()->is_directory();
  if ((directory || !source_.empty()) && !restore_check_ && !route_.to_disk() && !options_.choice.dry_run) {
    restore_check_.emplace();
    if (!check_for_restore()) return;
  }
  source_ = source.top();
  created_ = std::move(created);
  const Result<> planned = planner_.add(source, target);
  if (!planned && !stop_) refuse(planned.error());
  // The next source must find the directories that this one has created.
  if (directory && options_.sources_overlap && !stop_) (void)flush();
}

void TreeCopy::refuse(const Error& error) {
  if (error.code == Code::cancelled) {
    stop_ = error;
  } else {
    runner_.report(error);
    ++refused_;
  }
}

CopyDone TreeCopy::finish(const std::string& resume) {
  const bool deletes = type_changes_.size() + removals_.size() > 0;
  if (deletes && options_.choice.remove && !options_.choice.replace && planner_.source_files() == 0 && may_delete()) {
    runner_.end_progress();
    const Error empty{Code::refused,
                      source_ + " has no files, so nothing was deleted",
                      {{"gfs-cli", "--delete would empty the target"}}};
    host_.failed(options_.verb, empty, "check that the source is mounted; if it really is empty, add -f");
    discard_type_changes();
    return {.stopped = empty.code};
  }
  if (!stop_) (void)flush();
  if (may_change_types()) run_spooled(type_changes_);
  if (!may_change_types()) discard_type_changes();
  if (may_delete()) {
    run_spooled(removals_);
  } else if (removals_.size() > 0 && !stop_) {
    host_.warn("nothing was deleted, because something failed");
  }
  runner_.end_progress();
  if (!stop_) run_spooled(directories_);

  CopyDone done{runner_.done(), planner_.unchanged(), runner_.deleted(), skipped_};
  if (stop_ && stop_->code == Code::cancelled) {
    done.stopped = stop_->code;
    host_.failed(options_.verb, *stop_, resume.empty() ? "" : resume + " resumes the copy");
  } else if (stop_) {
    host_.warn("the copy was stopped because of these failures");
  }
  if (options_.choice.dry_run) {
    done.jobs.files = shown_.jobs.files;
    done.jobs.bytes = shown_.jobs.bytes;
    done.deleted = shown_.deleted;
  }
  return done;
}

Result<> TreeCopy::take(Step step) {
  if (step.action == Action::skip_special) {
    host_.warn(fmt::format("skipped, {}: {}", step.node.special, step.from));
    ++skipped_;
    return {};
  }
  if (step.action == Action::remove) return removals_.add(step);
  if (step.action == Action::change_type && !options_.choice.dry_run) return type_changes_.add(step);
  // Deletions would change the time of an existing directory again.
  if (step.action == Action::finish_directory && step.exists) return directories_.add(step);
  batch_bytes_ += sizeof step + step.node.name.size() + step.node.target.size() + step.from.size() + step.to.size();
  batch_.push_back(std::move(step));
  return batch_bytes_ < kBatchBytes ? Result<>() : flush();
}

Result<> TreeCopy::flush() {
  batch_bytes_ = 0;
  return run(std::exchange(batch_, {}));
}

Result<> TreeCopy::run(const std::vector<Step>& batch) {
  if (options_.choice.dry_run) {
    show(batch);
    return {};
  }
  Result<> ran = runner_.run(batch, std::exchange(created_, {}));
  if (!ran) stop_ = ran.error();
  return ran ? check_for_restore() : ran;
}

Result<> TreeCopy::check_for_restore() {
  if (!restore_check_) return {};
  Result<> intact = host_.run<void>(std::bind_front(&RestoreCheck::run, &*restore_check_));
  if (!intact) {
    refuse(intact.error());
    stop_ = intact.error();
  }
  return intact;
}

void TreeCopy::run_spooled(const StepSpool& spool) {
  const Result<> ran = spool.for_each_block([this](std::vector<Step> block) {
    std::erase_if(block,
                  [this](const Step& step) { return step.action == Action::remove && planner_.is_alias(step.to); });
    return run(block);
  });
  if (!ran && !stop_) refuse(ran.error());
}

// After a failure, an entry that seems to be extra may be the only copy of its data.
bool TreeCopy::may_delete() const { return !stop_ && runner_.done().failed == 0; }

// Without --delete, a type change replaces only a file, as any update may. Entries that were refused do not prevent it.
bool TreeCopy::may_change_types() const {
  return options_.choice.remove ? may_delete() : !stop_ && runner_.done().failed == refused_;
}

void TreeCopy::discard_type_changes() {
  if (type_changes_.size() == 0) return;
  runner_.end_progress();
  host_.warn(fmt::format("{} entries whose type has changed may not have been replaced", type_changes_.size()));
  (void)type_changes_.for_each_block(std::bind_front(&StepRunner::discard, &runner_));
}

void TreeCopy::show(const std::vector<Step>& batch) {
  for (const auto& [action, word] : kShown) {
    for (const Step& step : batch) {
      if (step.action != action) continue;
      options_.show(word, step.to);
      if (action == Action::send || action == Action::make_link) ++shown_.jobs.files;
      if (action == Action::send) shown_.jobs.bytes += step.node.size;
      if (word == "delete") ++shown_.deleted;
    }
  }
}

}  // namespace gfs::transfer
