// WriteEvidence: how the master has learned of the write that a SetSizeOp records. It decides whether the mtime changes.
//
// The log stores it as one number, in the field `overtaken_at_ns`. Pure.
#pragma once

#include <cstdint>

namespace gfs::master {

class WriteEvidence {
 public:
  // The writer has reported it, or nothing can have overtaken the report. The mtime changes.
  WriteEvidence() = default;
  // A restored master has found it on the chunkservers.
  static WriteEvidence lost_log() { return WriteEvidence(kLostLog); }
  // A client has asked where to write, and may be about to overwrite bytes. An mtime that was set stays.
  static WriteEvidence location_request() { return WriteEvidence(kLocationRequest); }
  // A primary has reported it. A writer that sets the size and the mtime at this ctime or later overtakes the report.
  static WriteEvidence primary_report(std::int64_t overtaken_at_ns) { return WriteEvidence(overtaken_at_ns); }

  bool is_of_writer() const { return stored_ == 0; }
  bool is_of_lost_log() const { return stored_ == kLostLog; }
  bool is_location_request() const { return stored_ == kLocationRequest; }
  // Whether an mtime that was set at this ctime stays.
  bool yields_to(std::int64_t ctime_ns) const { return !is_of_writer() && ctime_ns >= stored_; }

 private:
  friend struct SetSizeOp;
  static constexpr std::int64_t kLostLog = -1, kLocationRequest = 1;

  explicit WriteEvidence(std::int64_t stored) : stored_(stored) {}

  std::int64_t stored_ = 0;
};

}  // namespace gfs::master
