// SparseReader: reads a file of the cluster from front to back, and reports its holes instead of reading them. Zeros that
// were written are data, because they may be part of a record.
//
// One thread. The file outlives it.
#pragma once

#include "client_cli/client/file.h"

namespace gfs::client {

class OpenFile;

class SparseReader {
 public:
  // Starts at the first byte that the file keeps.
  explicit SparseReader(File& file);

  // A piece has either a hole or bytes, and neither at the end.
  struct Piece {
    std::uint64_t hole = 0;
    Bytes bytes;
    std::uint64_t size() const { return hole + bytes.size(); }
  };
  Task<Piece> next();

 private:
  Task<Piece> skip_to(std::uint64_t end);
  // How much of `rest_` precedes the first block of zeros that may be a hole.
  std::uint64_t bytes_before_zeros() const;

  OpenFile& file_;
  std::uint64_t at_;
  Bytes rest_;              // read from `at_` on, and not returned yet
  std::uint64_t data_end_;  // there is no hole before this offset
};

}  // namespace gfs::client
