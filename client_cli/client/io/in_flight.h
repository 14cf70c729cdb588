// InFlight: the operations that were started and have not ended. settled() waits for them. One thread.
#pragma once

#include <cstdint>
#include <set>
#include <utility>

#include "base/runtime/task.h"
#include "base/runtime/wait_list.h"

namespace gfs::client {

class InFlight {
 public:
  // One operation; it ends when the ticket is destroyed, also by cancellation. Must not outlive the InFlight.
  class Ticket {
   public:
    Ticket() = default;
    Ticket(InFlight* owner, std::uint64_t number) : owner_(owner), number_(number) {}
    Ticket(Ticket&& other) noexcept : owner_(std::exchange(other.owner_, nullptr)), number_(other.number_) {}
    Ticket& operator=(Ticket&&) = delete;
    ~Ticket() {
      if (owner_ != nullptr) owner_->end(number_);
    }

   private:
    InFlight* owner_ = nullptr;
    std::uint64_t number_ = 0;
  };

  Ticket begin() {
    started_.insert(++last_);
    return {this, last_};
  }

  // Waits until any operation ends.
  Future<void> next_end() { return ended_.wait(); }
  // The number of the latest operation.
  std::uint64_t last() const { return last_; }
  // Done when every operation up to this number has ended.
  Task<> settled(std::uint64_t last) {
    while (!started_.empty() && *started_.begin() <= last) co_await ended_.wait();
  }

 private:
  void end(std::uint64_t number) {
    started_.erase(number);
    ended_.tell();
  }

  std::uint64_t last_ = 0;
  std::set<std::uint64_t> started_;
  WaitList<> ended_;
};

}  // namespace gfs::client
