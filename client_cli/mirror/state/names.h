// The names that a mirror uses in its target. transfer::Target says what a name is.
#pragma once

#include <algorithm>
#include <ranges>
#include <string>
#include <string_view>

#include "base/encoding/hash64.h"
#include "bus/files/fetch_names.h"
#include "client_cli/transfer/target/cluster_tree.h"

namespace gfs::mirror {

using bus::FileType;
using client::Filesystem;
using transfer::ClusterFile;
using transfer::ClusterTree;
using transfer::Content;
using transfer::Entry;
using transfer::entry_of;
using transfer::is_at_or_below;
using transfer::Page;
using transfer::Target;

// The mirror's own entries in the target. They are never copied or removed as part of the tree.
inline const std::string kMarkerName = ".gfs-mirror";
inline const std::string kPartsName = ".gfs-mirror.parts";   // copies that are being built
inline const std::string kTrashName = ".gfs-mirror.trash";   // only on a local disk
inline const std::string kKeptName = ".gfs-mirror.kept";     // versions that the source may no longer have
inline const std::string kOpenName = ".gfs-mirror.open";     // copies of open files whose names have a whole version
inline const std::string kNextName = ".gfs-mirror.next";     // the files of a database that is being switched
inline const std::string kMarkPrefix = ".gfs-mirror.mark-";  // beside an incomplete file, on a disk without modes
// The records of a bucket's multipart uploads refer to unfinished files, which only their own cluster has.
inline const std::string kUploadsName = ".gfs-uploads";
// The extended attribute in which a disk has Entry::written_ms of a file.
inline const std::string kOrderKey = "gfs.written";
// The attribute of the source directory that has the time of its restore, and the furthest positions of the mirrors
// that were fetched since.
inline const std::string kFetchesKey = "gfs.fetches";
// The top of an ext4 file system has this directory. It is copied like any other, but never removed.
inline const std::string kLostAndFound = "lost+found";

// Whether the name is one of the mirror's own or a cluster's directory of snapshots or uploads, or is below one. A
// marker deeper in the tree is an ordinary file.
inline bool is_reserved(std::string_view name) {
  const std::string_view top = name.substr(0, name.find('/'));
  if (top == kMarkerName || top == kKeptName || top == kOpenName || top == kNextName || top == ".snapshots")
    return true;
  return std::ranges::any_of(std::views::split(name, '/'), [](const auto& part) {
    const std::string_view component(part);
    return component == kPartsName || component == kTrashName || component == kUploadsName ||
           component == kFetchKeptName || component.starts_with(kMarkPrefix);
  });
}
inline std::string parent_name(std::string_view name) {
  const std::size_t slash = name.rfind('/');
  return slash == std::string_view::npos ? "" : std::string(name.substr(0, slash));
}
// Returns the name under which the next copy of a file is built.
inline std::string part_name(std::string_view name) {
  return fmt::format("{}/{:016x}", kPartsName, hash64(name.data(), name.size()));
}

}  // namespace gfs::mirror
