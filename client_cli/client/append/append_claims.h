// AppendClaims: a client's claims on the watched files that it appends to. All appenders of a file share one.
//
// Owned by Filesystem, and outlives its appenders; one thread.
#pragma once

#include <map>
#include <memory>

#include "client_cli/client/io/write_claim.h"

namespace gfs::client {

class AppendClaims {
 public:
  explicit AppendClaims(Context& context) : context_(context) {}

  // The claim is released when its last user drops it.
  std::shared_ptr<WriteClaim> of(const bus::FileInfo& file) {
    std::shared_ptr<WriteClaim> claim = claims_[file.inode].lock();
    if (claim) return claim;
    claim.reset(new WriteClaim(context_, file), [this, inode = file.inode](WriteClaim* dropped) {
      claims_.erase(inode);
      releases_.spawn(release(std::unique_ptr<WriteClaim>(dropped)));
    });
    claims_[file.inode] = claim;
    return claim;
  }

 private:
  static Task<> release(std::unique_ptr<WriteClaim> claim) { (void)co_await claim->release().outcome(); }

  Context& context_;
  std::map<InodeId, std::weak_ptr<WriteClaim>> claims_;
  TaskGroup releases_;
};

}  // namespace gfs::client
