// Reconciler: compares names in the source and the target as they are now, and makes the target equal.
//
// It is the only part that changes directories, links and names, so these changes never race with each other. It works in
// short rounds, and a large tree is compared one page per round, so new changes do not wait for a scan. The contents of
// larger files and of logs are left to Transfers.
#pragma once

#include "client_cli/mirror/removals.h"
#include "client_cli/mirror/renames.h"

namespace gfs::mirror {

class Reconciler {
 public:
  Reconciler(Context& context, Transfers& transfers, Copiers& copiers, Renames& renames)
      : context_(context), transfers_(transfers), copiers_(copiers), renames_(renames) {}

  // Does some of the work that is due.
  Task<> round();

 private:
  // A name on both sides.
  struct Pair {
    std::optional<Entry> source, there;
  };

  Task<> compare_names();
  Task<Pair> look_up(std::string name);
  Task<> walk_some();
  // Compares the next names below a directory. Returns the name to continue after, or "" at the end.
  Task<std::string> walk(Work work);
  // `listed`: the name comes from a walk, which also covers its contents.
  Task<> reconcile(Pair pair, Work work, bool listed);
  Task<> reconcile_file(Entry source, std::optional<Entry> there, Work work, bool listed);
  // Returns whether the name is a companion of a database, whose copy then covers it.
  Task<bool> leave_to_database(const Pair& pair, Work work);
  // Whether the name is a directory on both sides.
  Task<bool> is_shared_directory(std::string name);

  Context& context_;
  Transfers& transfers_;
  Copiers& copiers_;
  Renames& renames_;
  Removals removals_{context_};
  std::map<std::string, bool> directories_;  // the answers of is_shared_directory() for the current batch or page
};

}  // namespace gfs::mirror
