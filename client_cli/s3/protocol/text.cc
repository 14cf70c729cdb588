#include "client_cli/s3/protocol/text.h"

#include <fmt/format.h>

#include <array>
#include <cctype>
#include <charconv>
#include <ctime>

namespace gfs::s3 {

namespace {

constexpr const char* kHttpDateFormat = "%a, %d %b %Y %H:%M:%S GMT";

std::string format_date(WallMs time, const char* format) {
  const std::time_t seconds = time / 1000;
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  std::array<char, 64> text{};
  return {text.data(), std::strftime(text.data(), text.size(), format, &parts)};
}

}  // namespace

std::optional<std::uint64_t> parse_number(std::string_view text, int base) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number, base);
  return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
}

std::string_view trimmed(std::string_view text) {
  const std::size_t first = text.find_first_not_of(" \t\r\n");
  return first == text.npos ? std::string_view() : text.substr(first, text.find_last_not_of(" \t\r\n") + 1 - first);
}

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> pieces;
  while (!text.empty()) {
    const auto [first, rest] = split_once(text, separator);
    if (!trimmed(first).empty()) pieces.push_back(trimmed(first));
    text = rest;
  }
  return pieces;
}

std::pair<std::string_view, std::string_view> split_once(std::string_view text, char separator) {
  const std::size_t at = text.find(separator);
  return {text.substr(0, at), at == text.npos ? std::string_view() : text.substr(at + 1)};
}

std::string lowercase(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return lower;
}

std::string to_hex(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (const unsigned char byte : bytes) text += {kDigits[byte >> 4], kDigits[byte & 15]};
  return text;
}

std::string http_date(WallMs time) { return format_date(time, kHttpDateFormat); }

std::string iso_date(WallMs time) { return format_date(time, "%Y-%m-%dT%H:%M:%S.000Z"); }

std::optional<WallMs> parse_date(std::string_view text) {
  const std::string terminated(text);
  for (const char* format : {"%Y%m%dT%H%M%SZ", kHttpDateFormat}) {
    std::tm parts{};
    if (::strptime(terminated.c_str(), format, &parts) == terminated.c_str() + terminated.size())
      return static_cast<WallMs>(::timegm(&parts)) * 1000;
  }
  return std::nullopt;
}

}  // namespace gfs::s3
