// Renames: repeats renames of the source in the target, so that the data need not be sent again.
//
// The event may be old, or may have been handled before a restart. A rename is therefore done only if the target's entry
// looks like the one that was renamed, and both names are compared afterwards in any case.
#pragma once

#include <deque>

#include "client_cli/mirror/copy/transfers.h"

namespace gfs::mirror {

class Renames {
 public:
  Renames(Context& context, Transfers& transfers, Copiers& copiers)
      : context_(context), transfers_(transfers), copiers_(copiers) {}

  // `from` has the old name.
  void add(const Work& from, std::string to, const bus::Event& event);
  // Handles the renames that wait now, in order.
  Task<> apply();
  std::size_t waiting() const { return waiting_.size(); }

 private:
  struct Rename {
    Work from;
    std::string to;
    InodeId inode;
    bool is_directory = false;
  };

  // Each returns whether it has renamed the entry.
  Task<bool> attempt(Rename rename);
  Task<bool> rename_directory(Rename rename, std::optional<Entry> replaced);
  Task<bool> rename_file(Rename rename, Entry old, std::optional<Entry> replaced);
  // Removes the old name of a file whose copy cannot be renamed, unless the file has left the source directory.
  Task<> drop_old_name(std::string name, InodeId inode);
  Task<bool> is_copy_of(Entry there, ClusterFile& file);

  Context& context_;
  Transfers& transfers_;
  Copiers& copiers_;
  std::deque<Rename> waiting_;
};

}  // namespace gfs::mirror
