// WatcherHealth: tells the master how the deliveries of a named watcher go, so that health can report them.
//
// Deliveries keep failing once three attempts over 30 s have failed without a success between them.
//
// Pure: `now` is an argument.
#pragma once

#include <cstdint>

#include "base/time.h"
#include "bus/messages/client/work.h"

namespace gfs::cli {

class WatcherHealth {
 public:
  using Deliveries = bus::ReportWatcher::Deliveries;

  void note_failure(Instant now) {
    if (failures_++ == 0) first_failure_ = now;
    if (failures_ >= kFailuresMin && now - first_failure_ >= kFailingFor) deliveries_ = Deliveries::failing;
  }
  void note_success() {
    failures_ = 0;
    deliveries_ = Deliveries::working;
  }
  // A watcher that has nothing to deliver ends the alarm of an earlier process.
  void note_idle() {
    if (failures_ == 0) deliveries_ = Deliveries::working;
  }
  void note_clean_stop() {
    if (deliveries_ != Deliveries::working && failures_ > 0) deliveries_ = Deliveries::stopped;
  }
  void note_dead_letter() {
    ++dead_letters_;
    note_success();  // nothing waits, and the dead letter has its own alarm
  }

  Deliveries deliveries() const { return deliveries_; }
  std::uint32_t dead_letters() const { return dead_letters_; }
  bool has_news() const { return dead_letters_ > 0 || deliveries_ != reported_; }
  void note_reported() {
    reported_ = deliveries_;
    dead_letters_ = 0;
  }

 private:
  static constexpr unsigned kFailuresMin = 3;
  static constexpr Duration kFailingFor = 30s;

  unsigned failures_ = 0;
  Instant first_failure_{};
  Deliveries deliveries_ = Deliveries::unknown, reported_ = Deliveries::unknown;
  std::uint32_t dead_letters_ = 0;  // since the last report
};

}  // namespace gfs::cli
