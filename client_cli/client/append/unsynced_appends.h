// UnsyncedAppends: the records that a client has appended and not synced yet, in all files.
//
// They outlive their appenders, because acknowledging a job or an event must make them durable first.
//
// Owned by Filesystem; one thread.
#pragma once

#include "client_cli/client/io/unsynced_writes.h"

namespace gfs::client {

class UnsyncedAppends {
 public:
  UnsyncedAppends(Context& context, ChunkWriter& writer) : context_(context), writer_(writer) {}

  // Shared by all appenders of the file.
  std::shared_ptr<UnsyncedWrites> of(const bus::FileInfo& file);
  // Syncs all files if there are too many to keep track of.
  Task<> make_room();

  // Fails only if it is worth repeating. Records that were lost are counted in losses() instead.
  Task<> sync_all();
  bool all_synced() const {
    return std::ranges::all_of(files_, [](const auto& one) { return one.second.writes->chunks() == 0; });
  }
  std::uint64_t losses() const { return losses_; }
  // io_error if records were lost since losses() had this value.
  Result<> check(std::uint64_t losses) const;
  // An acknowledgement carries this epoch, because a restore can also lose records that were synced. If the master has
  // refused it for that reason, check_restore() counts the losses and returns true.
  std::uint64_t epoch() const;
  Task<bool> check_restore(Error refusal, std::uint64_t sent);
  // Syncs this file, and others that had its path. io_error: records of these were lost since the previous call.
  Task<> sync_path(bus::FileInfo file);

 private:
  struct Tracked {
    std::shared_ptr<UnsyncedWrites> writes;
    std::uint64_t reported = 0;  // the losses that sync_path() has returned
  };
  Task<> sync_one(std::shared_ptr<UnsyncedWrites> writes);
  // Returns a failure that is worth repeating. After any other, the records of the file can never be confirmed.
  static Result<> settle(UnsyncedWrites& writes, std::uint64_t losses, Result<> result);
  void forget_synced();

  Context& context_;
  ChunkWriter& writer_;
  std::map<InodeId, Tracked> files_;
  std::size_t opened_ = 0;  // new files since the last sync_all()
  std::uint64_t losses_ = 0;
  Error loss_;
};

}  // namespace gfs::client
