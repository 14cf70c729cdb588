// Transfers: runs the work of Lane::file and Lane::log in the background, with at most one task for each name.
//
// The most recently active logs stay followed after their copy, so that their records arrive without waiting for an event.
#pragma once

#include <map>

#include "client_cli/mirror/copy/file_copy.h"
#include "client_cli/mirror/copy/log_shipper.h"
#include "client_cli/mirror/copy/small_copy.h"

namespace gfs::mirror {

// The parts that copy the contents of files other than logs. Owned by Run.
struct Copiers {
  Context& context;
  Staging staging{context};
  OpenCopies open_copies{context};
  DatabaseCopy databases{context, staging};
  SmallCopy small{context, open_copies};
  FileCopy files{context, staging, databases, open_copies};
};

class Transfers {
 public:
  static constexpr std::size_t kFollowedMax = 64;

  Transfers(Context& context, Copiers& copiers) : context_(context), copiers_(copiers) {}

  // Starts work as it arrives. Never ends.
  Task<> run();
  // Stops all copies at and below a name that is about to change in the target. They are compared again later.
  void recall(const std::string& name);
  // Wakes the shipper of a followed log. Returns false if the name is not followed.
  bool wake(const std::string& name, bool chunk_changed = false);

 private:
  struct Active {
    Lane lane = Lane::file;
    std::uint64_t task = 0;
    LogShipper* followed = nullptr;  // owned by the task
  };

  void start(Lane lane);
  Task<> copy_file(Work work);
  Task<> copy_log(Work work);
  void conclude(const Work& work, const Result<Copied>& result);
  // Stops following the least active log if too many are followed. Returns false if that is the given one.
  bool make_room_for(const LogShipper& shipper);

  Context& context_;
  Copiers& copiers_;
  Semaphore bursts_{4};
  LogShipper::Compared compared_logs_;
  std::map<std::string, Active> active_;
  TaskGroup tasks_;
};

}  // namespace gfs::mirror
