// UnclaimedWriter: writes as the clients and mounts of version 0.5.0 do, without a claim. It never syncs, so the master
// learns of its writes only from the chunkservers. Offsets are in the first chunk.
#pragma once

#include "client_cli/client/filesystem_parts.h"

namespace gfs::sim {

class UnclaimedWriter {
 public:
  UnclaimedWriter(client::Filesystem& filesystem, bus::FileInfo file)
      : parts_(filesystem.parts()), file_(std::move(file)) {}

  Task<> append(std::string text) {
    if (!appender_) appender_ = parts_.appender(file_, {});
    (void)co_await appender_->append(Bytes::of(std::move(text)));
  }
  Task<> write(std::uint64_t offset, std::string text) {
    client::ChunkAt at{file_.inode, 0, file_.path};
    (void)co_await parts_.writer.write(std::move(at), offset, Bytes::of(std::move(text)), parts_.context.deadline());
  }
  // As a sync does, which leaves the layout in the cache.
  Task<> locate_for_sync() {
    client::ChunkAt at{file_.inode, 0, file_.path};
    (void)co_await parts_.writer.locate(std::move(at), {}, {}, parts_.context.deadline(), true);
  }
  Task<> sync_appends() { return appender_->sync(); }

 private:
  client::Admin::Parts& parts_;
  const bus::FileInfo file_;
  std::shared_ptr<client::FileAppender> appender_;
};

}  // namespace gfs::sim
