// Removals: moves entries of the target to its trash, and stops mass deletions.
//
// Removals are collected and judged together. If they would bring the last hour's total above both Options::free_removals
// and 5 % of the files, none of them is done. Marker::held then records that all removals wait for `mirror allow`.
#pragma once

#include "client_cli/client/mirror/context.h"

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

 private:
  // Returns the number of files to remove, or nothing if the name is not to be removed.
  Task<std::optional<std::uint64_t>> assess(std::string name);
  Task<std::uint64_t> files_in(Entry there);
  bool is_confirmed(const Work& work) const { return work.since <= context_.marker_file.marker.allowed; }
  // Decides on removals that no operator has confirmed.
  Task<bool> admit(std::uint64_t files);
  Task<> remove(std::string name, std::uint64_t files);

  Context& context_;
  std::vector<Work> noted_;
};

}  // namespace gfs::mirror
