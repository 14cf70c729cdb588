#include "client_cli/transfer/tree_planner.h"

#include <utility>

#include "client_cli/transfer/paths.h"

namespace gfs::transfer {

using bus::Attributes;
using bus::FileType;
using Action = Step::Action;

namespace {

std::string_view kind_of(const Node& node) {
  if (node.type == FileType::link) return "a link";
  return node.is_directory() ? "a directory" : "a file";
}

// Fails if `there` must not be replaced. `other_spelling`: `there` has the same path only because the
// target ignores case.
Result<> check_replaceable(const Step& step, const Node& there, Choice choice, bool other_spelling) {
  if (step.node.is_directory() != there.is_directory()) {
    // A directory is replaced only with --delete. The target that the command names never changes its type.
    const bool allowed = !step.node.name.empty() && choice.update && (!there.is_directory() || choice.remove);
    if (!allowed) {
      return fail(there.is_directory() ? Code::is_a_directory : Code::not_a_directory,
                  "{} is {}, and the new one is {}", step.to, kind_of(there), kind_of(step.node));
    }
  } else if (!choice.replace && !choice.update) {
    return fail(Code::already_exists, "{} exists", step.to);
  }
  if (!other_spelling) return {};
  return fail(Code::already_exists,
              "{}: the target ignores case, and has a different file with this name; use -f or --delete to replace it",
              step.to);
}

Result<> check_lengths(const Step& step) {
  return check_length(step.from.size() > step.to.size() ? step.from : step.to);
}

Result<> skip_both(TreeCursor& source, TreeCursor& target) {
  const Result<> skipped = source.skip();
  return skipped ? target.skip() : skipped;
}

// The step for the current entry of the source, in the directory of `parent`.
Step step_in(const Step& parent, const TreeCursor& source) {
  const Node& node = *source.current();
  return {.node = node, .from = join(source.top(), node.name), .to = join(parent.to, base_name(node.name))};
}

}  // namespace

// A directory that exists in both trees.
struct TreePlanner::Directory {
  Step step;
  std::int64_t mode = Attributes::kKeep;  // in the target
  bool other_spelling = false;            // see check_replaceable()
  bool differs = false;                   // in its attributes
  bool touched = false;                   // an entry in it changes
};

Result<> TreePlanner::add(TreeCursor& source, TreeCursor& target) {
  Step step{.node = *source.current(), .from = source.top(), .to = target.top()};
  if (target.current() == nullptr) return create(source, std::move(step));
  return compare(source, target, std::move(step), nullptr, false);
}

Result<> TreePlanner::create(TreeCursor& source, Step step) {
  Result<> done = check_lengths(step);
  if (!done) {
    hooks_.refuse(std::move(done).error());
    return source.skip();
  }
  if (step.node.is_directory()) {
    done = emit(Action::make_directory, step);
    if (done) done = source.next();
    while (done && source.is_below(step.node.name)) done = create(source, step_in(step, source));
    return done ? emit(Action::finish_directory, std::move(step)) : done;
  }
  if (!step.node.special.empty()) {
    done = emit(Action::skip_special, std::move(step));
  } else if (sources_overlap_ && !taken_.insert(step.to).second) {
    hooks_.refuse(fail(Code::already_exists, "{}: another source has the same target", step.to).error());
  } else {
    ++source_files_;
    const Action action = step.node.type == FileType::link ? Action::make_link : Action::send;
    done = emit(action, std::move(step));
  }
  return done ? source.skip() : done;
}

Result<> TreePlanner::compare(TreeCursor& source, TreeCursor& target, Step step, Directory* parent,
                              bool other_spelling) {
  const Node& there = *target.current();
  step.exists = true;
  Result<> done = check_lengths(step);
  if (!done) {
    hooks_.refuse(std::move(done).error());
    return skip_both(source, target);
  }
  if (step.node.is_directory() && there.is_directory()) {
    const bool differs = !same_attributes(step.node.attributes, there.attributes);
    return merge(source, target, {std::move(step), there.attributes.mode, other_spelling, differs});
  }
  if (!step.node.special.empty()) {
    done = emit(Action::skip_special, std::move(step));
  } else if (!there.special.empty()) {
    hooks_.refuse(fail(Code::refused, "{} is {}", step.to, there.special).error());
  } else if (choice_.update && same_content(step.node, there) && !hooks_.is_outdated(step, there)) {
    ++source_files_;
    ++unchanged_;
    if (sources_overlap_) taken_.insert(step.to);
    if (!same_attributes(step.node.attributes, there.attributes)) done = emit(Action::set_attributes, std::move(step));
  } else if (Result<> allowed = check_replaceable(step, there, choice_, other_spelling); !allowed) {
    hooks_.refuse(std::move(allowed).error());
  } else {
    done = touch(parent);
    if (done && step.node.is_directory() != there.is_directory()) return change_type(source, target, std::move(step));
    if (done) done = create(source, std::move(step));
    return done ? target.skip() : done;
  }
  return done ? skip_both(source, target) : done;
}

Result<> TreePlanner::merge(TreeCursor& source, TreeCursor& target, Directory directory) {
  const std::string listed_as = target.current()->name;
  const std::string& name = directory.step.node.name;
  Result<> done = source.next();
  if (done) done = target.next();
  while (done && source.is_below(name)) done = merge_entry(source, target, listed_as, directory);
  const bool read_rest = choice_.remove || !listed_as.empty();  // nothing follows the top
  while (done && read_rest && target.is_below(listed_as)) done = add_extra(target, directory);
  if (done && (directory.touched || directory.differs))
    return emit(Action::finish_directory, std::move(directory.step));
  return done;
}

// Takes the next entry from the tree whose current name is first, or from both trees if the names are equal.
Result<> TreePlanner::merge_entry(TreeCursor& source, TreeCursor& target, std::string_view listed_as,
                                  Directory& directory) {
  const int order =
      target.is_below(listed_as) ? base_name(source.current()->name).compare(base_name(target.current()->name)) : -1;
  if (order > 0) return add_extra(target, directory);
  Step step = step_in(directory.step, source);
  if (order < 0) return add_unlisted(source, std::move(step), directory);
  return compare(source, target, std::move(step), &directory, directory.other_spelling);
}

Result<> TreePlanner::add_unlisted(TreeCursor& source, Step step, Directory& parent) {
  if (!step.node.special.empty() || !check_lengths(step)) return create(source, std::move(step));
  Result<Alias> alias = hooks_.find_alias ? hooks_.find_alias(step) : Alias{};
  if (alias && alias->tree && !aliases_.insert(alias->listed).second) {
    alias = fail(Code::already_exists, "{}: the target ignores case, and another entry of the source has this name",
                 step.to);
  }
  if (!alias) {
    hooks_.refuse(std::move(alias).error());
    return source.skip();
  }
  if (!alias->tree) {
    const Result<> touched = touch(&parent);
    return touched ? create(source, std::move(step)) : touched;
  }
  // On a case-sensitive target the old entry would stay next to the new one, unless the command may delete or replace.
  const bool adopt = choice_.remove || choice_.replace;
  Result<> done = adopt ? touch(&parent) : Result<>();
  if (done && adopt) done = emit(Action::change_case, {.from = alias->listed, .to = step.to});
  return done ? compare(source, *alias->tree, std::move(step), &parent, !adopt) : done;
}

Result<> TreePlanner::add_extra(TreeCursor& target, Directory& parent) {
  if (!choice_.remove) return target.skip();
  Step step{.to = join(parent.step.to, base_name(target.current()->name)), .exists = true};
  Result<std::uint64_t> fingerprint = take_fingerprint(target);
  if (!fingerprint) return fail(std::move(fingerprint));
  step.fingerprint = *fingerprint;
  const Result<> touched = touch(&parent);
  return touched ? emit(Action::remove, std::move(step)) : touched;
}

Result<> TreePlanner::change_type(TreeCursor& source, TreeCursor& target, Step step) {
  Result<std::uint64_t> fingerprint = take_fingerprint(target);
  if (!fingerprint) return fail(std::move(fingerprint));
  const std::string staged = choice_.dry_run ? step.to : temporary_beside(step.to);
  Result<> emitted =
      emit(Action::change_type, {.from = staged, .to = step.to, .exists = true, .fingerprint = *fingerprint});
  if (!emitted) return emitted;
  step.to = staged;
  step.exists = false;
  return create(source, std::move(step));
}

Result<> TreePlanner::emit(Action action, Step step) const {
  step.action = action;
  return hooks_.emit(std::move(step));
}

// Called before an entry in the directory changes.
Result<> TreePlanner::touch(Directory* directory) {
  constexpr std::int64_t kOwner = 0700;
  if (directory == nullptr || std::exchange(directory->touched, true)) return {};
  if (directory->mode == Attributes::kKeep || (directory->mode & kOwner) == kOwner) return {};
  std::int64_t& mode = directory->step.node.attributes.mode;
  if (mode == Attributes::kKeep) mode = directory->mode;  // finish_directory restores it
  return emit(Action::open_directory, directory->step);
}

}  // namespace gfs::transfer
