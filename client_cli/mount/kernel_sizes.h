// KernelSizes: gives the kernel the size of an open file that another client has extended.
//
// The kernel asks for a size only in some calls, and discards the answer if an invalidation overlaps it. A program would
// then seek to an old end, and overwrite what the other client has written there (padding_guard.h).
//
// Owned by Volume; one thread.
#pragma once

#include "client_cli/mount/files/open_files.h"
#include "client_cli/mount/padding_guard.h"

namespace gfs::mount {

class KernelSizes {
 public:
  KernelSizes(OpenFiles& files, PaddingGuard& guard) : files_(files), guard_(guard) {}

  // Queues the size that the mount knows. The caller keeps the file alive.
  Task<> raise(OpenFiles::Shared* shared);
  // The master has granted a lock on this file, which may protect the other open files too.
  Task<> update_for_lock(InodeId locked, ThreadId holder);
  // Another client has changed the file.
  void note_change(OpenFiles::Shared& shared);

 private:
  Task<> update(OpenFiles::Shared* shared);
  Task<> follow_changes(OpenFiles::Shared* shared);

  OpenFiles& files_;
  PaddingGuard& guard_;
};

}  // namespace gfs::mount
