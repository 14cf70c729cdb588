// RestoredBucket: objects that are changed as files between a backup and its restore.
//
// The checker `objects` demands that an object with other bytes never shows its old ETag, and that the other objects keep
// theirs. Destroy it from within a task.
#pragma once

#include "tests/sim/guarantees/objects/gateways.h"

namespace gfs::sim::guarantees {

class RestoredBucket {
 public:
  explicit RestoredBucket(Stage& stage) : stage_(stage), gateways_(stage) {}

  // Each step can be repeated after a failure.
  Task<> create(client::Filesystem& filesystem);
  Task<> change();
  Task<> check(client::Filesystem& filesystem);

  // Whether `path` is a snapshot's copy that health may name after the restore, and still has its old bytes.
  static Task<bool> is_intact_copy_in_doubt(client::Filesystem& filesystem, std::string path);

 private:
  Task<s3::HttpResponse> send(S3Request request);

  Stage& stage_;
  Gateways gateways_;
  std::map<std::string, std::string> etags_;  // at the time of the backup, by key
};

}  // namespace gfs::sim::guarantees
