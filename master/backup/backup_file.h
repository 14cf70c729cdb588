// The file of a master's backup. docs/reference/formats.md has it, too.
//
//   file  := magic "GFSBKUP\n"  format u32  size u32  about[size]  checkpoint[about.size]  crc u32
//
// Little-endian; `about` is a msgpack map, the checkpoint is as in a master's directory, and the crc is the CRC32C of all
// before it. Who has the file may have the key of the master in it.
//
// Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/id.h"
#include "base/result.h"
#include "bus/codec/fields.h"
#include "bus/messages/types.h"
#include "master/checkpoint/checkpoint_format.h"

namespace gfs::master {

inline constexpr std::uint32_t kBackupFormat = 1;

struct BackupAbout {
  ClusterId cluster;
  std::uint64_t epoch = 0, index = 0;          // of the last log entry in it
  std::int64_t time_ms = 0;                    // the master's wall clock
  std::string program;                         // that made it
  std::string key;                             // of the master (bus/security/key_file.h); empty: the cluster has none
  std::uint64_t size = 0;                      // of the checkpoint
  std::vector<std::string> endorsements = {};  // of the masters (bus/security/endorsement.h)
  GFS_FIELDS(cluster, epoch, index, time_ms, program, key, size, endorsements);
};

// Gives the bytes around those of the checkpoint, which must pass through add().
class BackupEncoder {
 public:
  std::string begin(const BackupAbout& about);
  void add(std::string_view checkpoint);
  std::string end() const;

 private:
  std::uint32_t crc_ = 0;
};

// Reads a file in pieces of any size, and passes the checkpoint on.
class BackupDecoder {
 public:
  using Take = std::function<Result<>(std::string_view checkpoint)>;
  explicit BackupDecoder(Take take) : take_(std::move(take)) {}

  // corrupt: says what is wrong; wrong_version: a newer format; the error of `take`.
  Result<> feed(std::string_view bytes);
  // There are no more bytes.
  Result<> finish() const;

  bool has_about() const { return begins_at_ != 0; }
  const BackupAbout& about() const { return about_; }
  // Where the checkpoint is in the file.
  std::uint64_t begins_at() const { return begins_at_; }

 private:
  Result<> decode_about();

  Take take_;
  BackupAbout about_;
  std::uint64_t begins_at_ = 0;
  std::uint64_t taken_ = 0;  // of the checkpoint
  std::uint32_t crc_ = 0;
  std::string left_;  // the head as far as it is here, then the bytes after the checkpoint
};

// A whole backup that can be read again. `read` gives the checkpoint's bytes from an offset on; none at its end.
struct Backup {
  BackupAbout about;
  std::function<Result<Bytes>(std::uint64_t offset)> read;
  bool master_is_off = false;  // who restores it knows that: no server has to say so
};

}  // namespace gfs::master
