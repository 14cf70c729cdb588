#include "client_cli/cli/session/machine_names.h"

#include <fmt/format.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>

#include "base/map_lookup.h"
#include "client_cli/cli/output/output.h"

namespace gfs::cli {

namespace {

constexpr std::size_t kNamesFileMax = 256 << 10;
constexpr std::size_t kServerIdSize = 36;
constexpr std::string_view kTcpScheme = "tcp://";

std::string without_scheme(std::string_view address) {
  return std::string(address.substr(address.starts_with(kTcpScheme) ? kTcpScheme.size() : 0));
}

// The TCP address at the start of the text, without the punctuation that follows it.
std::string_view address_at(std::string_view text) {
  text = text.substr(0, text.find_first_of(" ,;)`'"));
  return text.substr(0, text.find_last_not_of(":.") + 1);
}

}  // namespace

void MachineNames::add(const std::string& node, const std::string& name) {
  if (!node.empty() && !name.empty()) names_[node] = name;
}

std::string MachineNames::of(const std::string& address) const {
  return find_or(names_, address, without_scheme(address));
}

std::string MachineNames::in(std::string_view text) const {
  std::string named;
  bool quoted = false;  // a command in backticks must stay as it can be typed
  while (!text.empty()) {
    const bool address = text.starts_with(kTcpScheme);
    const std::string_view node = address ? address_at(text) : text.substr(0, kServerIdSize);
    const auto found = quoted ? names_.end() : names_.find(node);
    if (found == names_.end()) {
      if (text.front() == '`') quoted = !quoted;
      named += text.front();
      text.remove_prefix(1);
      continue;
    }
    const std::string where = without_scheme(node);
    const bool says_more = address && !(where + ":").starts_with(found->second + ":");
    named += !address ? found->second : says_more ? fmt::format("{} ({})", found->second, where) : where;
    text.remove_prefix(node.size());
  }
  return named;
}

MachineNames MachineNames::load(const std::string& path) {
  MachineNames names;
  std::error_code failed;
  if (std::filesystem::file_size(path, failed) > kNamesFileMax || failed) return names;
  std::ifstream file(path);
  for (std::string node, name; file >> node && std::getline(file >> std::ws, name);) names.add(node, name);
  return names;
}

void MachineNames::save(const std::string& path) const {
  std::string text;
  for (const auto& [node, name] : names_) text += fmt::format("{} {}\n", node, name);
  std::error_code ignored;
  const std::filesystem::path directory = std::filesystem::path(path).parent_path();
  if (std::filesystem::create_directories(directory, ignored))
    std::filesystem::permissions(directory, std::filesystem::perms::owner_all, ignored);
  std::string temporary = path + ".XXXXXX";
  const int file = ::mkstemp(temporary.data());
  if (file < 0) return;
  const bool written = write_all(file, text) == 0;
  ::close(file);
  if (!written || ::rename(temporary.c_str(), path.c_str()) != 0) ::unlink(temporary.c_str());
}

bool MachineNames::is_outdated(const std::string& path) {
  std::error_code failed;
  const std::filesystem::file_time_type written = std::filesystem::last_write_time(path, failed);
  return failed || std::filesystem::file_time_type::clock::now() - written > std::chrono::hours(1);
}

}  // namespace gfs::cli
