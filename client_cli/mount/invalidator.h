// Invalidator: keeps the caches of a mount and its kernel true. It follows the events below the mounted directory, and
// the results of the mount's own steps, which the master leaves out of those events.
//
// An event only invalidates; it never fills a cache. Whenever events may have been missed, everything is invalidated.
//
// Owned by Volume; one thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/runtime/scoped_timer.h"
#include "bus/messages/events.h"
#include "client_cli/mount/files/open_files.h"

namespace gfs::mount {

class Invalidator {
 public:
  // `path`: of the mounted directory.
  Invalidator(Services& services, OpenFiles& files, std::string path)
      : services_(services), files_(files), source_(path), path_(std::move(path)) {}

  // Finds the directory, and follows its events forever.
  Task<> run();
  // Waits until the directory has been found; fails while that is impossible.
  Task<> root_found();
  Task<> catch_up();

  // As in Session::Observer.
  void step_applied(const MountStep& step, const Session::Applied& applied, bool awaited);
  void step_unknown(const MountStep& step);

 private:
  Task<> find_root();
  // Ends when the events no longer continue those before.
  Task<> follow();
  bus::ReadEvents request(bus::EventPosition after, Duration wait) const;
  // Returns false if the mounted directory itself may be affected.
  bool apply(const bus::Event& event);
  void invalidate_link_counts(const std::vector<bus::Event>& events);
  void invalidate_name(InodeId directory, std::string_view path, Stamp stamp, bool is_directory);
  void invalidate_inode(const bus::Event& event, Stamp stamp);
  void invalidate_all(Stamp stamp);
  void note_removed(InodeId inode, Stamp stamp);

  // Set once.
  Services& services_;
  OpenFiles& files_;
  const std::string source_;  // the path that was mounted

  // State.
  std::string path_;  // follows the directory when it is renamed
  bus::EventPosition position_;
  std::optional<Error> root_error_;
  WaitList<> root_known_;
};

}  // namespace gfs::mount
