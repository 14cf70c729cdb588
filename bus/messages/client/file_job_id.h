// Marks the ids of file jobs, so that a chunkserver can tell them from the ids of other writers.
//
// A file can change between two attempts of its job, so they may append different results. Under such an id, the first
// record with each sequence number counts, and a repeat with other content is not an error.
#pragma once

#include <algorithm>
#include <array>

#include "base/id.h"

namespace gfs::bus {

inline constexpr std::array<std::uint8_t, 5> kFileJobSuffix{0xf1, 0x1e, 0x10, 0xb5, 0x01};

inline ClientId as_file_job(ClientId id) {
  std::ranges::copy(kFileJobSuffix, id.bytes.end() - kFileJobSuffix.size());
  return id;
}

inline bool is_file_job(ClientId id) { return id == as_file_job(id); }

}  // namespace gfs::bus
