// Identity: the id of a server, created once with its first data directory, and the cluster that it joined first and
// belongs to for ever.
//
// DATA/identity: magic, format, server id, cluster id (nil until the first registration), CRC; replaced atomically.
#pragma once

#include "base/disk/disk.h"
#include "base/disk/duplicated_file.h"
#include "base/id.h"
#include "base/random.h"

namespace gfs::chunkserver {

struct Identity {
  ServerId server;
  ClusterId cluster;
};

extern const DuplicatedFile kIdentityFile;

// Whether the directory is that of a server already.
Task<bool> has_identity(Disk& disk);
// Creates an identity in an empty directory. corrupt, wrong_version. not_formatted: there are chunks, but no identity.
Task<Identity> load_identity(Disk& disk, Random& random);
Task<> save_identity(Disk& disk, Identity identity);

std::string encode_identity(const Identity& identity);
Result<Identity> decode_identity(const Bytes& bytes);

}  // namespace gfs::chunkserver
