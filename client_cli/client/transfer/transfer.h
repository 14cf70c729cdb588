// Copies the contents of files into a Target. Local files are read and written on the client's thread, 1 MiB at a time.
#pragma once

#include "client_cli/client/io/open_file.h"
#include "client_cli/client/transfer/jobs.h"
#include "client_cli/client/transfer/local/local_files.h"
#include "client_cli/client/transfer/target/target.h"
#include "client_cli/client/transfer/tree_planner.h"

namespace gfs::transfer {

// Reads a file of the cluster from front to back, and reports its holes instead of reading them. Zeros that were written
// are data, because they may be part of a record. One thread.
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
  Task<Piece> skip_to(std::uint64_t end);
  // How much of `rest_` precedes the first block of zeros that may be a hole.
  std::uint64_t bytes_before_zeros() const;

  client::OpenFile& file_;
  std::uint64_t at_;
  Bytes rest_;              // read from `at_` on, and not returned yet
  std::uint64_t data_end_;  // there is no hole before this offset
};

// A part of a file that no replica has intact.
struct Lost {
  std::uint64_t offset = 0, size = 0;
};
using LostByPath = std::map<std::string, std::vector<Lost>>;

// These two give the copy the attributes of its source. With `lost`, damaged blocks become zeros, and are listed there.
Task<Moved> copy_local(std::string path, bool follow_links, Target& target, NewFile::Settings to,
                       ProgressSink& progress);
Task<Moved> copy_remote(Filesystem& filesystem, std::string path, Target& target, NewFile::Settings to,
                        ProgressSink& progress, LostByPath* lost);
Task<> copy_content(Content& content, Target& target, NewFile::Settings to);

struct SmallSource {
  Filesystem::SmallFile file;
  std::string doubt;  // set if the file changed while it was read
};
// Reads the whole file `step.from`, which was small when it was listed.
Result<SmallSource> read_small(const Step& step, bool replace);

// Uploads at most Filesystem::kStoredAtOnce files that were small when they were listed. A file counts as failed if it
// cannot be read or stored, or changes while it is read.
Task<Moved> upload_small(Target& target, ProgressSink& progress, std::vector<Step> steps, bool replace);

}  // namespace gfs::transfer
