#include "base/secrets.h"

#include <algorithm>

namespace gfs {

namespace {

// The parts of a token are base64, with dots between them.
constexpr std::string_view kBase64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.";
// A secret has 43 characters. Shorter words, and those in lower case, are names of hosts and files: gfs1.example.org.
constexpr std::size_t kSecretPartMin = 32;

std::size_t end_of_run(std::string_view text, std::size_t from, std::string_view characters) {
  return std::min(text.find_first_not_of(characters, from), text.size());
}

// A token may continue on further lines.
std::size_t end_of_token(std::string_view text, std::size_t from) {
  std::size_t end = end_of_run(text, from, kBase64);
  while (end < text.size() && (text[end] == '\n' || text[end] == '\r')) {
    const std::size_t next = end_of_run(text, end, "\r\n\t >");
    if (end_of_run(text, next, kBase64) == next) break;
    end = end_of_run(text, next, kBase64);
  }
  return end;
}

// Returns the end of the password in a URL whose "//" ends at `from`, and sets `begin`. Returns `begin` if there is none.
std::size_t find_password(std::string_view text, std::size_t from, std::size_t& begin) {
  const std::string_view authority = text.substr(from, text.find_first_of("/ \t\r\n", from) - from);
  const std::size_t colon = authority.find(':'), at = authority.rfind('@');
  if (at == authority.npos || colon > at) return begin;
  begin = from + colon + 1;
  return from + at;
}

}  // namespace

std::string hide_secrets(std::string_view text) {
  constexpr std::string_view kToken = "gfs1.", kSecret = "secret", kSchemeEnd = "://";
  std::string shown;
  for (std::size_t at = 0; at < text.size();) {
    std::size_t begin = at, end = at;
    if (text.substr(at).starts_with(kToken)) {
      begin = at + kToken.size();
      end = end_of_token(text, begin);
    } else if (text.substr(at).starts_with(kSecret)) {
      begin = end_of_run(text, at + kSecret.size(), " =\"\\");
      if (text.substr(at, begin - at).contains('=')) end = end_of_run(text, begin, kBase64);
    }
    const auto is_capital = [](char c) { return c >= 'A' && c <= 'Z'; };
    if (end < begin + kSecretPartMin || std::ranges::none_of(text.substr(begin, end - begin), is_capital)) end = begin;
    if (text.substr(at).starts_with(kSchemeEnd)) end = find_password(text, at + kSchemeEnd.size(), begin);
    if (end == begin) {
      shown += text[at++];
      continue;
    }
    shown.append(text.substr(at, begin - at)).append("(hidden)");
    at = end;
  }
  return shown;
}

}  // namespace gfs
