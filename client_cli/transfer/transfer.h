// Copies the contents of files into a Target. Local files are read and written on the client's thread, 1 MiB at a time.
#pragma once

#include "client_cli/client/io/open_file.h"
#include "client_cli/client/io/sparse_reader.h"
#include "client_cli/client/whole/version_rules.h"
#include "client_cli/transfer/jobs.h"
#include "client_cli/transfer/local/local_files.h"
#include "client_cli/transfer/target/target.h"
#include "client_cli/transfer/tree_planner.h"

namespace gfs::transfer {

using client::SparseReader;

// A part of a file that no replica has intact.
struct Lost {
  std::uint64_t offset = 0, size = 0;
};
using LostByPath = std::map<std::string, std::vector<Lost>>;

// These two give the copy the attributes of its source. With `lost`, damaged blocks become zeros, and are listed there.
Task<Moved> copy_local(std::string path, bool follow_links, Target& target, NewFile::Settings to,
                       ProgressSink& progress);
Task<Moved> copy_remote(Filesystem& filesystem, std::string path, Target& target, NewFile::Settings to,
                        ProgressSink& progress, client::Accept accept, LostByPath* lost);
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
