// FileCopy: copies one file that is not a log. A name in the target always shows a version that the source had.
//
// The copy is built by Staging and then renamed. If the source has changed meanwhile, it is completed from a snapshot of
// that file. A file that its writer has not closed is copied at intervals (Pacer):
//
//   the target has        the copy
//   nothing               gets the name, and is marked as incomplete
//   an incomplete copy    replaces it, or extends it in place if the source has only grown
//   a whole version       goes to OpenCopies, unless the mirror copies one moment of the whole tree
#pragma once

#include "client_cli/mirror/copy/database_copy.h"
#include "client_cli/mirror/copy/open_copies.h"
#include "client_cli/mirror/copy/pacer.h"

namespace gfs::mirror {

class FileCopy {
 public:
  FileCopy(Context& context, Staging& staging, DatabaseCopy& databases, OpenCopies& open_copies)
      : context_(context), staging_(staging), databases_(databases), open_copies_(open_copies) {}

  // Updates what `work` has to remember for its next attempt.
  Task<Copied> copy(Work& work);
  // After a lack of space: frees what the copy has used, and notes how much space it lacked.
  Task<> yield_space(Work& work);

 private:
  Task<Copied> copy_ordinary(const Work& work, ClusterFile& source, std::optional<Entry> there,
                             std::uint64_t* rewritten);
  // Returns the name of the file, or its place among the open copies.
  Task<std::string> choose_place(const Work& work, ClusterFile& source, std::optional<Entry> there);
  // Returns false if the copy at the destination cannot be brought up to date in place.
  Task<bool> update_in_place(const Work& work, ClusterFile& source, const Entry& there);
  // Returns nothing if the source file is gone, or has been opened or closed.
  Task<std::optional<Staged>> stage(std::string name, std::optional<Entry> base, bool open);
  // Returns false if a file would not fit even after the whole trash was purged for it.
  Task<bool> can_fit(std::string name, ClusterFile& source, std::uint64_t reusable);

  Context& context_;
  Staging& staging_;
  DatabaseCopy& databases_;
  OpenCopies& open_copies_;
  Pacer pacer_;
};

}  // namespace gfs::mirror
