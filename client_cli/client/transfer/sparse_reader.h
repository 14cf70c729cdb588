// SparseReader: reads a file of the cluster from front to back, and reports its holes instead of reading them.
//
// Zeros that were written are data, because they may be part of a record. One thread.
#pragma once

#include "client_cli/client/io/open_file.h"

namespace gfs::transfer {

class SparseReader {
 public:
  // Starts at the first byte that the file keeps.
  explicit SparseReader(client::File& file);

  // A piece has either a hole or bytes, and neither at the end.
  struct Piece {
    std::uint64_t hole = 0;
    Bytes bytes;
    std::uint64_t size() const { return hole + bytes.size(); }
  };
  Task<Piece> next();

 private:
  client::OpenFile& file_;
  std::uint64_t at_;
  std::uint64_t data_end_;  // there is no hole before this offset
};

}  // namespace gfs::transfer
