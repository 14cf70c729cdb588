// Splits text, and parses integers. Pure.
#pragma once

#include <charconv>
#include <optional>
#include <ranges>
#include <string_view>

namespace gfs {

// The parts between the separators, including empty ones. An empty text has none.
inline auto split_at(std::string_view text, char separator) {
  return std::views::split(text, separator) |
         std::views::transform([](auto part) { return std::string_view(part.begin(), part.end()); });
}

// Returns nullopt unless the whole text is a number that fits into T.
template <class T>
std::optional<T> parse_integer(std::string_view text, int base = 10) {
  T number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number, base);
  return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
}

}  // namespace gfs
