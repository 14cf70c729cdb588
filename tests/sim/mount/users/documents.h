// Documents: files that one client rewrites and all others read. An open must show the version that was closed before
// it, or a later one (checker `caches`).
//
// Each mount and the ordinary client own two. One is overwritten in place, and the other is replaced by a rename.
#pragma once

#include "tests/sim/mount/mount_process.h"

namespace gfs::sim::mounts {

class Documents {
 public:
  Documents(Scene& scene, std::uint64_t seed) : scene_(scene), random_(seed) {}

  Task<> create();
  Task<> round(MountProcess& process);
  Task<> client_round();
  // Takes a snapshot of the whole mounted directory, which must be as fresh as an open.
  Task<> snapshot_round();
  // Replaces a file, and has all mounts open it while the event may still be on its way to them.
  Task<> race(const Mounts& mounts);
  std::uint64_t reads() const { return reads_; }

 private:
  struct Document {
    std::string path;
    bool in_place = false;
    std::size_t size = 0;
    std::uint64_t begun = 0, closed = 0;  // versions; the file consists of repetitions of its version
  };

  Task<> write(MountProcess& process, Document& document);
  Task<> read(MountProcess& process, Document before);
  Task<> put(Document& document);
  Document& owned_by(int owner) { return documents_[2 * owner + random_.below(2)]; }
  // `document` is a copy from before the open.
  void check(const std::string& reader, const Document& document, std::string_view content);

  Scene& scene_;
  Random random_;
  std::vector<Document> documents_;
  std::uint64_t reads_ = 0, snapshots_ = 0;
};

}  // namespace gfs::sim::mounts
