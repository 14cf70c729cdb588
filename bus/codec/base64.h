// Bytes as text: a test for UTF-8, and base64 (RFC 4648) for all others. Pure.
#pragma once

#include <string>
#include <string_view>

namespace gfs {

// Well-formed, as a JSON string needs it: no surrogates, no overlong forms.
bool is_utf8(std::string_view bytes);

std::string base64(std::string_view bytes);

}  // namespace gfs
