#include "client_cli/cli/commands/setup/setting_text.h"

#include "client_cli/cli/output/output.h"

namespace gfs::cli {

namespace {

// Returns the offset of the first line that has `start` followed by "=", or npos.
std::size_t find_line(std::string_view text, const std::string& start) {
  for (std::size_t line = 0; line < text.size(); line = text.find('\n', line) + 1) {
    if (text.substr(line).starts_with(start)) {
      const std::size_t next = text.find_first_not_of(' ', line + start.size());
      if (next != std::string_view::npos && text[next] == '=') return line;
    }
    if (text.find('\n', line) == std::string_view::npos) break;
  }
  return std::string_view::npos;
}

}  // namespace

std::string with_setting(std::string text, std::string_view name, std::string_view value) {
  const std::string line = fmt::format("{} = {}", name, json_text(std::string(value)));  // TOML quotes as JSON does
  std::size_t at = find_line(text, std::string(name));
  if (at == std::string::npos) at = find_line(text, fmt::format("#{}", name));
  if (at != std::string::npos) return text.replace(at, text.find('\n', at) - at, line);
  if (!text.empty() && text.back() != '\n') text += '\n';
  return text + line + '\n';
}

}  // namespace gfs::cli
