#include "bus/files/database_files.h"

#include <array>

namespace gfs {

namespace {

using namespace std::string_view_literals;

constexpr std::string_view kIndexSuffix = "-shm";
constexpr std::array kCompanionSuffixes{"-journal"sv, "-wal"sv, kIndexSuffix, ".wal"sv};  // the last is DuckDB's
constexpr std::size_t kFileNameMax = 255;

std::size_t size_of_base_name(std::string_view path) { return path.substr(path.rfind('/') + 1).size(); }

}  // namespace

std::vector<std::string> companions_of(const std::string& name) {
  std::vector<std::string> names;
  for (const std::string_view suffix : kCompanionSuffixes) {
    if (size_of_base_name(name) + suffix.size() <= kFileNameMax) names.push_back(name + std::string(suffix));
  }
  return names;
}

std::optional<std::string> main_file_of(std::string_view name) {
  for (const std::string_view suffix : kCompanionSuffixes) {
    if (name.ends_with(suffix) && size_of_base_name(name) > suffix.size())
      return std::string(name.substr(0, name.size() - suffix.size()));
  }
  return std::nullopt;
}

bool is_copied_companion(std::string_view name) { return !name.ends_with(kIndexSuffix); }

bool is_sqlite_database(std::string_view start) { return start.starts_with("SQLite format 3\0"sv); }

}  // namespace gfs
