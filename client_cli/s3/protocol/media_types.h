// The content type of an object that has none stored. Pure.
#pragma once

#include <string_view>

namespace gfs::s3 {

inline constexpr std::string_view kDefaultContentType = "application/octet-stream";

// Follows the key's extension. It never returns a type in which a browser runs scripts, such as HTML, SVG, XML or PDF.
std::string_view guess_content_type(std::string_view key);

}  // namespace gfs::s3
