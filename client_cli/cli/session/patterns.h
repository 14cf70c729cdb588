// Patterns for names: * ? [a-z] [!a-z], and ** for any directories. \ takes the next character literally. Pure.
//
//   /logs/2026-*/\*.old   ->   components "logs", "2026-*", "\*.old"; only the second one is a pattern
#pragma once

#include <string>
#include <string_view>

namespace gfs::cli {

// Whether the text contains an unescaped *, ? or [.
bool is_pattern(std::string_view text);

// Whether the whole name matches. ? matches one UTF-8 character. * and ? also match a leading dot.
bool fits(std::string_view pattern, std::string_view name);

// Returns the unescaped text before the first wildcard. Every matching name starts with it.
std::string literal_start(std::string_view pattern);

// Returns a pattern that matches only this text.
std::string escape_pattern(std::string_view text);

}  // namespace gfs::cli
