// WriteOrder: which serial of a version may be applied next on this replica. Primary and secondary use it alike.
//
// Serials are applied in order, without gaps, once each. A serial may start when the previous one has started. If one
// fails, the later ones have failed with it, and the failed one is expected again.
//
// Pure.
#pragma once

#include "base/id.h"

namespace gfs::chunkserver {

class WriteOrder {
 public:
  // `applied`: the last serial that the replica already has.
  explicit WriteOrder(Version version = {}, Serial applied = {})
      : version_(version), applied_(applied), started_(applied) {}

  enum class Turn {
    now,        // this is the expected serial
    repeat,     // already applied
    under_way,  // being applied now
    later,      // an earlier serial is missing
  };
  Turn turn_of(Serial serial) const {
    if (serial <= applied_) return Turn::repeat;
    if (serial <= started_) return Turn::under_way;
    return serial == started_.next() ? Turn::now : Turn::later;
  }

  void start(Serial serial) { started_ = serial; }
  void applied(Serial serial) {
    if (serial > applied_) applied_ = serial;
    if (started_ < applied_) started_ = applied_;
  }
  void failed(Serial serial) {
    if (started_ >= serial && serial > applied_) started_ = Serial{serial.value - 1};
  }

  Version version() const { return version_; }
  Serial expected() const { return started_.next(); }

 private:
  Version version_;
  Serial applied_;
  Serial started_;
};

}  // namespace gfs::chunkserver
