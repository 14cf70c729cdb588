// DiskGeneration: detects a disk that was restored from an older image.
//
// At each start, a server gives each disk a new random generation number. The master logs it when the server registers,
// and the disk then stores it as `confirmed`. An older image lacks that number:
//
//   start       file {confirmed A, next B}
//   register    "disk D comes from A and is in B"     the master knows A: it logs B.  It knows C: the disk is older
//   confirm     file {confirmed B}                    before the replicas on the disk are relied on
//
// `next` is kept across restarts until it is confirmed, so a crash between two steps does not make the disk look old.
// An older image from the same generation is detected by the journal's last record (bus::DiskProgress).
//
// DATA/generation: magic, format, confirmed, next, the machine's boot id when `confirmed` was written, CRC; replaced
// atomically.
#pragma once

#include <cstdint>
#include <string>

#include "base/disk/disk.h"
#include "base/random.h"

namespace gfs::chunkserver {

struct DiskGeneration {
  std::uint64_t confirmed = 0;  // 0: none
  std::uint64_t next = 0;       // 0: there is no unconfirmed generation
  std::string boot;             // 36 characters at most
  bool operator==(const DiskGeneration&) const = default;

  std::uint64_t present() const { return next != 0 ? next : confirmed; }
};

// Durably starts a generation, unless there is an unconfirmed one. A full or read-only disk keeps its current generation. A damaged
// file is logged, and treated as if the disk had never been confirmed. May fail with wrong_version.
Task<DiskGeneration> begin_generation(Disk& disk, Random& random);
// Durably marks the current generation as confirmed.
Task<DiskGeneration> confirm_generation(Disk& disk, DiskGeneration generation, std::string boot);
// Writes the file again if it has other contents.
Task<> repair_generation(Disk& disk, DiskGeneration generation);

std::string encode_generation(const DiskGeneration& generation);
// Fails with corrupt or wrong_version.
Result<DiskGeneration> decode_generation(const Bytes& bytes);

}  // namespace gfs::chunkserver
