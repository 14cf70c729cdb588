// Split: a range of one version of a file, which any client can read without knowing the other splits.
//
// A split has the bytes, lines or records whose *last* byte lies in its range. Adjacent ranges therefore give each of them
// once, and a line that is still being written belongs to a later plan.
//
//   file     aa\nbbbbb\ncc\nddd\nee
//   ranges   |-------|--------|---|
//   lines    aa      bbbbb cc ddd
//
// Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "bus/messages/client/mount.h"

namespace gfs::client {

enum class SplitUnit : std::uint8_t { bytes, lines, records };

struct Split {
  // The state of the file when it was divided, which all its splits share.
  struct File {
    ClusterId cluster;
    InodeId inode;
    std::string path;  // for messages
    std::uint64_t epoch = 0;
    std::uint32_t revision = 0;
    std::uint64_t first = 0;  // the first byte that retention had kept
    std::uint64_t size = 0;
    std::uint64_t synced = 0;  // the bytes after this are unchanged only while the loss stamp is
    bus::Stamp loss_stamp = 0;
    bool appends = false;
    bool may_grow = false;  // a last line without a newline may be unfinished

    // conflict: the file no longer has these bytes. `now` includes the write state.
    Result<> check_unchanged(const bus::MountLook::Reply& now) const;
    Error removed() const;
  };

  File file;
  SplitUnit unit = SplitUnit::bytes;
  std::uint64_t begin = 0, end = 0;

  // Returns the split as ASCII text, with a format number and a checksum.
  std::string token() const;
  static Result<Split> parse(std::string_view token);
};

}  // namespace gfs::client
