// The markup, style and scripts of the page. The build embeds the files of web/ and the shared theme in the program.
#pragma once

#include <string_view>

namespace gfs::s3::page {

// Empty: there is no file with this name.
std::string_view find_asset(std::string_view name);

}  // namespace gfs::s3::page
