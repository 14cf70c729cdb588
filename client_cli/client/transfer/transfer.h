// Copies the content of one file into a Target. Local files are read and written on the client's thread, 1 MiB at a time.
#pragma once

#include "client_cli/client/transfer/jobs.h"
#include "client_cli/client/transfer/local/local_files.h"
#include "client_cli/client/transfer/target/target.h"

namespace gfs::transfer {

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

}  // namespace gfs::transfer
