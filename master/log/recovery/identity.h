// Identity: the cluster and the log epoch of a master's data directory. Formatting the directory makes it.
//
// DATA/identity: magic, format (2 in a group, else 1), cluster id, epoch, CRC. Formatting writes it last, so a directory that has one is
// complete.
#pragma once

#include <string>

#include "base/disk/disk.h"
#include "base/disk/duplicated_file.h"
#include "base/id.h"

namespace gfs::master {

struct Identity {
  ClusterId cluster;
  std::uint64_t epoch = 1;
  bool grouped = false;  // it is that of a member of a group, which may lack committed entries
};

extern const DuplicatedFile kIdentityFile;

// not_formatted, corrupt, wrong_version.
Task<Identity> load_identity(Disk& disk);
Task<> save_identity(Disk& disk, Identity identity);

// Whether a new file system, or an interrupted format or restore, leaves an entry with this name.
bool is_allowed_in_new_directory(std::string_view name);
// refused: the directory has files that an interrupted format does not leave.
Task<> check_empty(Disk& disk);

std::string encode_identity(const Identity& identity);
Result<Identity> decode_identity(const Bytes& bytes);

}  // namespace gfs::master
