// Removals: moves entries of the target to its trash, and stops mass deletions.
//
// Removals are collected and judged together. If they would bring the last hour's total (Turnover) above the limits in
// Options, none of them is done. Marker::held then records that all removals wait for `mirror allow`. The same
// happens if they include the target of another mirror.
#pragma once

#include "client_cli/mirror/state/context.h"

namespace gfs::mirror {

class Removals {
 public:
  explicit Removals(Context& context) : context_(context) {}

  // Notes a name that only the target has.
  void add(const Work& work) { noted_.push_back(context_.backlog.begin(work)); }
  // Removes or holds the names that were noted, if the source still lacks them.
  Task<> flush();
  // Removes an entry that is in the way of one of another type. Returns false if it is held instead.
  Task<bool> make_way(Entry there, Work work);
  // Notes a file whose copy is about to become empty, and raises a warning if that has happened to most files.
  Task<> note_emptied(std::string name);

 private:
  using Files = Turnover::Removed;

  // Returns the number of files to remove, or nothing if the name is not to be removed.
  Task<std::optional<Files>> assess(std::string name, bool confirmed);
  Task<Files> files_in(Entry there, bool confirmed);
  Task<> look_for_other_mirror(Entry there);
  // An operator has allowed the removal, or has set the policy that caused it.
  bool is_confirmed(const Work& work) const { return work.since <= marker_.allowed || (work.expired && !marker_.held); }
  // Decides on removals that no operator has confirmed.
  Task<bool> admit(Files files);
  Task<> remove(std::string name, Files files);

  Context& context_;
  Marker& marker_ = context_.marker;
  std::vector<Work> noted_;
  bool found_other_mirror_ = false;  // among the removals that admit() judges next
};

}  // namespace gfs::mirror
