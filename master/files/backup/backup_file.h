// The file format of a master's backup. See also docs/reference/formats.md.
//
//   file  := magic "GFSBKUP\n"  format u32  size u32  about[size]  checkpoint[about.size]  crc u32  [segment]
//
// Numbers are little-endian. `about` is a msgpack map, the checkpoint has its usual format, and `crc` is the CRC32C of
// all preceding bytes. The file may contain the master's secret key.
// A continuous backup has format 2, and ends with a log segment that has the entries after the checkpoint.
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
#include "master/log/checkpoint/checkpoint_format.h"
#include "master/log/journal/log_reader.h"

namespace gfs::master {

inline constexpr std::uint32_t kBackupFormat = 1;
inline constexpr std::uint32_t kContinuousFormat = 2;
// In the directory of a continuous backup.
inline constexpr const char* kCurrentBackup = "current.backup";
inline constexpr std::string_view kAsidePrefix = "aside-";

struct BackupAbout {
  ClusterId cluster;
  std::uint64_t epoch = 0, index = 0;          // of the checkpoint's last log entry
  std::int64_t time_ms = 0;                    // the master's wall clock
  std::string program;                         // the program that created the backup
  std::string key;                             // of the master (bus/security/key_file.h); empty: the cluster has none
  std::uint64_t size = 0;                      // of the checkpoint
  std::vector<std::string> endorsements = {};  // of the masters (bus/security/endorsement.h)
  GFS_FIELDS(cluster, epoch, index, time_ms, program, key, size, endorsements);
};

// Produces the header and the trailer. Every byte of the checkpoint must be passed to add().
class BackupEncoder {
 public:
  std::string begin(const BackupAbout& about, std::uint32_t format = kBackupFormat);
  void add(std::string_view checkpoint);
  std::string end() const;

 private:
  std::uint32_t crc_ = 0;
};

// Reads a file in pieces of any size, and passes the checkpoint on.
class BackupDecoder {
 public:
  using Take = std::function<Result<>(std::string_view checkpoint)>;
  using TakeEntries = std::function<Result<>(const std::vector<LogRecord>& records)>;
  explicit BackupDecoder(Take take, TakeEntries take_entries = {})
      : take_(std::move(take)), take_entries_(std::move(take_entries)) {}

  // Fails with corrupt, with wrong_version for a newer format, or with the error of `take`.
  Result<> feed(std::string_view bytes);
  // Call this at the end of the input, to check that the file is complete. Its log may end in an unfinished write.
  Result<> finish() const;

  bool has_about() const { return begins_at_ != 0; }
  const BackupAbout& about() const { return about_; }
  // Where the checkpoint is in the file.
  std::uint64_t begins_at() const { return begins_at_; }
  bool is_continuous() const { return continuous_; }
  // The log as far as it was decoded, and where it begins in the file.
  const SegmentContent& log() const { return log_; }
  // At the end of the input: describes the bytes after the last entry, if there are any.
  std::string describe_torn_end() const;
  std::uint64_t log_begins_at() const { return begins_at_ + about_.size + sizeof crc_; }

 private:
  Result<> decode_about();
  Result<> decode_log();
  Result<> check_end_of_log(SegmentPiece piece) const;

  Take take_;
  TakeEntries take_entries_;
  bool continuous_ = false;
  SegmentContent log_;
  BackupAbout about_;
  std::uint64_t begins_at_ = 0;
  std::uint64_t taken_ = 0;  // checkpoint bytes passed on so far
  std::uint32_t crc_ = 0;
  std::string left_;  // buffers the incomplete header, and later the trailer or an incomplete record
};

// A complete backup that can be read repeatedly. `read` returns checkpoint bytes from an offset, and none at the end.
struct Backup {
  BackupAbout about;
  std::function<Result<Bytes>(std::uint64_t offset)> read;
  bool master_is_off = false;  // the operator guarantees that the master is down, so servers need not confirm it
  // Only for a continuous backup: the same for the whole file, as far as it was verified.
  std::function<Result<Bytes>(std::uint64_t offset)> read_file = {};
};

}  // namespace gfs::master
