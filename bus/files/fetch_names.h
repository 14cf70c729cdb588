// The name that a fetch from a mirror and the master's health report share.
#pragma once

#include <string_view>

namespace gfs {

// The directory, at the top of the fetched one, that has the versions which did not get their files' names.
inline constexpr std::string_view kFetchKeptName = ".gfs-fetch.kept";

}  // namespace gfs
