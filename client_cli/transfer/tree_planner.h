// TreePlanner: compares two trees and produces the steps that make the target equal to the source.
//
//   source                          target                        steps
//   a/      a/new      a/same       a/      a/same   a/old        send a/new; with --delete, remove a/old
//
// It serves put, get and cp. It reads both trees once, and keeps only the directories above the current entry in memory.
// An entry whose type has changed is built under a temporary name, so that the old entry stays until the new one is
// complete.
#pragma once

#include <functional>
#include <string>
#include <unordered_set>

#include "client_cli/transfer/tree_cursor.h"

namespace gfs::transfer {

// One action in a copy of a tree. StepRunner performs it.
struct Step {
  enum class Action : std::uint8_t {
    skip_special,    // warns about `from`
    change_case,     // renames `from` to `to`, both in the target
    open_directory,  // makes `to` writable for its owner
    make_directory,
    make_link,
    send,
    set_attributes,    // of a file or link that is otherwise equal
    finish_directory,  // sets its attributes, after the changes in it have changed its time
    change_type,       // replaces `to` with the entry that was built at `from`, both in the target
    remove,
  };
  Action action = Action::send;
  Node node;  // as in the source
  std::string from, to;
  bool exists = false;            // `to` existed when the target was listed
  std::uint64_t fingerprint = 0;  // of `to` when it was listed, for change_type and remove
};

// How existing entries in the target are treated.
struct Choice {
  bool replace = false;  // -f: files and links are replaced
  bool update = false;   // entries that differ are replaced, including those of another type
  bool remove = false;   // --delete: entries that are not in the source are removed
  bool dry_run = false;
};

// An entry that a case-insensitive target lists under another spelling than the source.
struct Alias {
  std::string listed;  // its path, as the target spells it
  Tree tree;           // null: there is no such entry
};

class TreePlanner {
 public:
  struct Hooks {
    std::function<Result<>(Step)> emit;  // an error ends the planning
    std::function<void(Error)> refuse;   // reports an entry that is not copied
    // Called for an entry that the target does not list. Empty if the target is known to be case-sensitive.
    std::function<Result<Alias>(const Step&)> find_alias;
    // Whether the orders show that the source has changed since this copy with its size and time was made.
    std::function<bool(const Step&, const Node& there)> is_outdated = [](const Step&, const Node&) { return false; };
  };
  // `sources_overlap`: two sources may have an entry with the same target. The second one is then refused.
  TreePlanner(Choice choice, bool sources_overlap, Hooks hooks)
      : choice_(choice), sources_overlap_(sources_overlap), hooks_(std::move(hooks)) {}

  Result<> add(TreeCursor& source, TreeCursor& target);

  std::uint64_t source_files() const { return source_files_; }  // files and links
  std::uint64_t unchanged() const { return unchanged_; }        // files and links
  // Whether a `remove` step that was produced for this path is void, because the source has the entry under another
  // spelling. This is known only after add() has returned.
  bool is_alias(const std::string& path) const { return aliases_.contains(path); }

 private:
  struct Directory;

  // Each of these moves the cursors past their current entries. `parent` is null for the top.
  Result<> create(TreeCursor& source, Step step);
  Result<> compare(TreeCursor& source, TreeCursor& target, Step step, Directory* parent, bool other_spelling);
  Result<> merge(TreeCursor& source, TreeCursor& target, Directory directory);
  Result<> merge_entry(TreeCursor& source, TreeCursor& target, std::string_view listed_as, Directory& directory);
  Result<> add_unlisted(TreeCursor& source, Step step, Directory& parent);
  Result<> add_extra(TreeCursor& target, Directory& parent);
  Result<> change_type(TreeCursor& source, TreeCursor& target, Step step);

  Result<> emit(Step::Action action, Step step) const;
  Result<> touch(Directory* directory);

  const Choice choice_;
  const bool sources_overlap_;
  const Hooks hooks_;
  std::uint64_t source_files_ = 0;
  std::uint64_t unchanged_ = 0;
  std::unordered_set<std::string> taken_;  // targets of files and links, only if the sources overlap
  std::unordered_set<std::string> aliases_;
};

}  // namespace gfs::transfer
