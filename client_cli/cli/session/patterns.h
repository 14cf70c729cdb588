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

// Escapes those of the characters `special` in a pattern that a script may have copied from `path`.
//
// A script cuts a path at punctuation, so each word of the path is searched for, in any case of its letters. If no word
// with a special character is found, the start of a name up to that character and its end from there are searched for.
//
//   /in/IMG[1].jpg   /thumbs/IMG[1]-*.png  ->  /thumbs/IMG\[1]-*.png
std::string escape_parts_of(std::string_view path, std::string_view pattern, std::string_view special);

}  // namespace gfs::cli
