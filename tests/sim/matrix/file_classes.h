// The rows of the fault matrix. They come from the listing of a data directory, so a new kind of file gets a row
// automatically. Pure.
//
//   vote                              vote
//   log/000000000000002a.log          log/first.log, log/middle.log or log/last.log
//   chunks/07/0000000000000007.meta   chunks/packed.meta, if chunk 7 has the label "packed"
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace gfs::sim::matrix {

using ChunkLabels = std::map<std::uint64_t, std::string>;  // by handle

// Returns one path for each class. `paths` is sorted. A single numbered file counts as the last one.
std::map<std::string, std::string> classify_files(const std::vector<std::string>& paths, const ChunkLabels& labels);

}  // namespace gfs::sim::matrix
