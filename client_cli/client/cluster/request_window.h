// RequestWindow: keeps a client from running further ahead than the master remembers its requests.
//
// The master keeps the answers to the last 128 changes of each client. If an older change were repeated, as after an
// election, its outcome would be unknown. So a change is sent only when all changes at least 128 before it have ended.
//
// Owned by MasterClient; one thread. A Slot may outlive the window.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/mutant.h"
#include "base/runtime/task.h"

namespace gfs::client {

class RequestWindow {
  struct State {
    std::uint64_t last = 0;
    std::map<std::uint64_t, std::optional<Promise<void>>> open;  // by number; with a promise if it waits

    bool admits(std::uint64_t number) const {
      return number - open.begin()->first < kSize || MUTANT("client_runs_ahead");
    }
    void close(std::uint64_t number) {
      const std::uint64_t admitted_below = open.begin()->first + kSize;
      open.erase(number);
      std::vector<Promise<void>> admitted;
      for (auto next = open.lower_bound(admitted_below); next != open.end() && admits(next->first); ++next) {
        if (next->second) admitted.push_back(std::move(*next->second));
      }
      for (Promise<void>& one : admitted) one.set({});
    }
  };

 public:
  static constexpr std::uint64_t kSize = 128;  // master::ClientSessions::kRequestsPerClient

  // The place of one change, from when it gets its request id until it ends. Empty for a query.
  class Slot {
   public:
    Slot() = default;
    explicit Slot(std::shared_ptr<State> state) : state_(std::move(state)), number_(++state_->last) {
      state_->open[number_];
    }
    Slot(Slot&&) noexcept = default;
    Slot& operator=(Slot&&) = delete;
    ~Slot() {
      if (state_) state_->close(number_);
    }

    bool admitted() const { return !state_ || state_->admits(number_); }
    Task<> admission() {
      if (!admitted()) co_await state_->open.at(number_).emplace().future();
    }

   private:
    std::shared_ptr<State> state_;
    std::uint64_t number_ = 0;
  };

  Slot take() { return Slot(state_); }

 private:
  std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace gfs::client
