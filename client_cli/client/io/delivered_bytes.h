// DeliveredBytes: checksums of what a follower has delivered, to find out how much of it a power cut or a restore has left.
//
// Other records may have the same offsets by then, so the size of the file is not enough. The bytes are kept as runs that
// begin and end between records. One thread.
#pragma once

#include <deque>

#include "client_cli/client/io/chunk_reader.h"
#include "client_cli/client/io/written_ranges.h"

namespace gfs::client {

class DeliveredBytes {
 public:
  // `at_end`: the bytes ended where the chunk did, so no record continues after them.
  void note(std::uint64_t offset, const Bytes& bytes, bool at_end, std::uint64_t chunk_size);
  // Forgets the runs that end after this offset.
  void cut(std::uint64_t offset);

  // Takes the master's latest answer about the file. If the loss stamp has risen, it reads the runs back from the last one
  // on. It then returns the offset after which the file has other bytes than were delivered, or none.
  Task<std::optional<std::uint64_t>> check(Context* context, ChunkReader* reader, ChunkAt file, ChunkReader::Now now);

 private:
  struct Run {
    std::uint64_t offset = 0;
    WrittenRanges::Range range;
    std::uint64_t end() const { return offset + range.size; }
  };

  std::deque<Run> runs_;
  bool open_ = false;  // the last run may end inside a record
  bus::Stamp loss_stamp_ = 0;
  std::uint64_t synced_ = 0;  // the size of the file under that stamp
};

}  // namespace gfs::client
