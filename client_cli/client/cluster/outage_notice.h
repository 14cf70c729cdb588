// OutageNotice: decides when a program that waits through an outage tells its user.
//
// The first error of an outage is reported. So is the first refusal for the program's version, even if it comes later:
// an upgrade begins as an ordinary outage, but this one lasts until an operator acts. Usable on every thread.
#pragma once

#include <atomic>

#include "base/result.h"

namespace gfs::client {

class OutageNotice {
 public:
  // Returns whether the error is to be reported.
  bool note_failure(const Error& error) {
    const bool begins = !is_open_.exchange(true);
    const bool is_new_refusal = error.cause == Cause::other_protocol && !is_refused_.exchange(true);
    return begins || is_new_refusal;
  }
  // Returns whether this success has ended an outage.
  bool note_success() {
    is_refused_ = false;
    return is_open_.exchange(false);
  }
  // Whether this outage has included a refusal.
  bool is_refused() const { return is_refused_; }

 private:
  std::atomic<bool> is_open_ = false;
  std::atomic<bool> is_refused_ = false;
};

}  // namespace gfs::client
