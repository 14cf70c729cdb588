// Copies whole files between this machine and the cluster. A name shows nothing, the old file or all of the new one.
//
//   to the cluster   the file has no name before it is complete and on the disks of its servers. What an interrupted
//                    command leaves there goes by itself
//   to this machine  a hidden file, which gets its name when it is on the disk
//
// Coroutines run on the client's thread; there they read and write local files, 1 MiB at a time.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client_cli/client/transfer/host.h"
#include "client_cli/client/transfer/jobs.h"
#include "client_cli/client/transfer/local/local_files.h"

namespace gfs::transfer {

// A file of the cluster that is being written.
class RemoteTarget {
 public:
  struct Settings {
    std::string path;
    bool replace = false;
    std::uint32_t replicas = 0;
    bus::Attributes attributes;
  };
  static Task<std::shared_ptr<RemoteTarget>> begin(Filesystem& filesystem, Settings settings);

  client::File& file() { return *file_; }
  // Leaves a hole after the bytes that were appended.
  Task<> skip(std::uint64_t size);
  // Done when the file is on every member's disk and has its name.
  Task<bus::FileInfo> finish();
  // After a failure: gives back its place at once.
  Task<> drop();

 private:
  RemoteTarget(Filesystem& filesystem, Settings settings) : filesystem_(filesystem), settings_(std::move(settings)) {}

  Filesystem& filesystem_;
  const Settings settings_;
  std::shared_ptr<client::File> file_;
};

// With the attributes of the source. `target.attributes` are not used.
Task<Moved> upload(Filesystem& filesystem, ProgressSink& progress, std::string local, bool follow_links,
                   RemoteTarget::Settings target);
Task<Moved> download(Filesystem& filesystem, ProgressSink& progress, std::string remote, std::string local,
                     LocalTarget::Onto onto, LocalArrivals& arrivals);
// A part of a file that no replica has intact.
struct Lost {
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
};
using LostByPath = std::map<std::string, std::vector<Lost>>;
// As download, but writes zeros for lost parts and lists them in `lost`, which outlives the task.
Task<Moved> salvage(Filesystem& filesystem, ProgressSink& progress, std::string remote, std::string local,
                    LocalTarget::Onto onto, LocalArrivals& arrivals, LostByPath* lost);
Task<Moved> copy(Filesystem& filesystem, ProgressSink& progress, std::string source, RemoteTarget::Settings target);

}  // namespace gfs::transfer
