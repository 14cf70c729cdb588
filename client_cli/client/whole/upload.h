// Upload: a new file of the cluster, which gets its name when it is complete. It decides between a pack and chunks.
//
// What an abandoned upload leaves in the cluster goes by itself. Used on the Filesystem's thread, one call at a time.
#pragma once

#include "client_cli/client/filesystem.h"

namespace gfs::client {

class Upload {
 public:
  // A file for which `replicas` is given is never packed.
  Upload(Filesystem& filesystem, std::string path, Filesystem::Finish how, std::uint32_t replicas = 0)
      : filesystem_(filesystem), path_(std::move(path)), how_(how), replicas_(replicas) {}

  // Optional. It reports a wrong path before any byte is read, and lets finish() describe a small file, too.
  Task<> begin();
  Task<> append(Bytes bytes);
  // Leaves a hole.
  Task<> skip(std::uint64_t size);
  // Done when the file is on the disks of its servers and has its name.
  Task<FileInfo> finish();
  // Frees its space after a failure before finish().
  Task<> drop();

 private:
  Filesystem& filesystem_;
  const std::string path_;
  const Filesystem::Finish how_;
  const std::uint32_t replicas_;
  std::string small_;  // the content before begin()
  std::shared_ptr<File> file_;
};

}  // namespace gfs::client
