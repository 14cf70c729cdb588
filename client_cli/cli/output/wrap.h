// Lines of help that fit a terminal of 80 columns. Pure.
#pragma once

#include <string>
#include <string_view>

namespace gfs::cli {

inline constexpr std::size_t kHelpWidth = 80;

// Wraps text into newline-terminated lines. `first` and `others` are the indentation of the first and later lines.
std::string wrap(std::string_view text, std::size_t first, std::size_t others);

// Formats "  NAME  text", with `width` columns for the name. If the name is longer, the text starts on the next line.
std::string beside(std::string_view name, std::size_t width, std::string_view text);

}  // namespace gfs::cli
