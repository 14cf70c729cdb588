// Keeps tokens and secret keys out of messages that repeat what a user typed. Pure.
#pragma once

#include <string>
#include <string_view>

namespace gfs {

// Returns the text with "(hidden)" in place of each token, password in a URL, and secret in the contents of a key file.
std::string hide_secrets(std::string_view text);

inline bool has_secret(std::string_view text) { return hide_secrets(text) != text; }

}  // namespace gfs
