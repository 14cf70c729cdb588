// The percent-encoding of URLs (RFC 3986). Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace gfs {

// Keeps the unreserved characters, and those in `kept`.
std::string percent_encode(std::string_view text, std::string_view kept = {});
std::optional<std::string> percent_decode(std::string_view text);

}  // namespace gfs
