// Services: what the open files of a mount share. Owned by Volume; one thread.
#pragma once

#include <functional>
#include <utility>

#include "base/runtime/wait_list.h"
#include "client_cli/mount/files/pack_cache.h"
#include "client_cli/mount/node_table.h"
#include "client_cli/mount/session.h"

namespace gfs::mount {

// Limits the bytes that all files together have accepted and not yet sent.
class WriteBudget {
 public:
  // What one file has of it.
  class Share {
   public:
    explicit Share(WriteBudget& budget) : budget_(budget) {}
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;
    ~Share() { set(0); }
    // A file with little unsent data may exceed the budget, so that one stuck file does not stop the others.
    bool must_wait() const {
      return budget_.full() && (bytes_ >= budget_.bytes_max_ / 32 || budget_.used_ >= 2 * budget_.bytes_max_);
    }
    void set(std::uint64_t bytes) {
      const std::uint64_t before = std::exchange(bytes_, bytes);
      budget_.used_ += bytes - before;
      if (bytes < before) budget_.freed_.tell();
    }

   private:
    WriteBudget& budget_;
    std::uint64_t bytes_ = 0;
  };

  explicit WriteBudget(std::uint64_t bytes_max) : bytes_max_(bytes_max) {}
  bool full() const { return used_ >= bytes_max_; }
  std::uint64_t used() const { return used_; }
  Future<void> freed() { return freed_.wait(); }

 private:
  const std::uint64_t bytes_max_;
  std::uint64_t used_ = 0;
  WaitList<> freed_;
};

struct Services {
  Connection& connection;
  Session& session;
  NodeTable& nodes;
  Kernel& kernel;
  WriteBudget budget;
  // Applies all events up to now to the caches.
  std::function<Task<>()> catch_up = {};
  // Makes all files send what they hold.
  std::function<void()> flush_all = {};
  // These are OpenFiles::commit_written(), KernelSizes::update_for_lock() and KernelSizes::note_change().
  std::function<Task<>(std::uint64_t)> commit_written = {};
  std::function<Task<>(InodeId, ThreadId)> update_sizes = {};
  std::function<void(InodeId)> note_change = {};
  // All appends of the mount have this writer, and rising sequences.
  const ClientId writer = ClientId::random(connection.context.random);
  std::uint64_t last_sequence = 0;
  std::size_t read_streams = 0;  // handles that read ahead
  std::uint64_t writes = 0;      // calls so far, on all files
  PackCache packed{connection};
};

// The kernel refers to inodes that it has looked up, so one that is missing is stale.
inline Error as_stale(Error error) {
  if (error.code == Code::not_found) error.code = Code::stale_version;
  return error;
}

}  // namespace gfs::mount
