// DiskLabel: names the server that a data directory belongs to, so that a directory in the wrong place is detected.
// KnownDisks: the list of the other disks that the server has had, so that a missing one is detected.
//
// DATA/disk: magic, format, server id, cluster id (nil until the first registration), disk id, CRC.
// DATA/disks, in the first directory: magic, format, for each disk its id and last directory, CRC.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/disk/disk.h"
#include "base/disk/duplicated_file.h"
#include "base/id.h"

namespace gfs::chunkserver {

struct DiskLabel {
  ServerId server;
  ClusterId cluster;
  DiskId disk;
};

struct KnownDisk {
  DiskId disk;
  std::string name;
};

inline constexpr std::size_t kDisksMax = 64;  // of one server

extern const DuplicatedFile kLabelFile, kKnownDisksFile;

// Nothing: there is no label. corrupt, wrong_version.
Task<std::optional<DiskLabel>> load_disk_label(Disk& disk);
Task<> save_disk_label(Disk& disk, DiskLabel label);
// Empty if there is no list.
Task<std::vector<KnownDisk>> load_known_disks(Disk& disk);
Task<> save_known_disks(Disk& disk, std::vector<KnownDisk> disks);

std::string encode_disk_label(const DiskLabel& label);
Result<DiskLabel> decode_disk_label(const Bytes& bytes);
std::string encode_known_disks(const std::vector<KnownDisk>& disks);
Result<std::vector<KnownDisk>> decode_known_disks(const Bytes& bytes);

}  // namespace gfs::chunkserver
