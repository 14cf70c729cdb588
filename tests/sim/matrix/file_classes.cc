#include "tests/sim/matrix/file_classes.h"

#include <charconv>
#include <utility>

namespace gfs::sim::matrix {

std::map<std::string, std::string> classify_files(const std::vector<std::string>& paths, const ChunkLabels& labels) {
  constexpr std::ptrdiff_t kDigits = 16;
  std::map<std::string, std::string> classes;
  std::map<std::pair<std::string, std::string>, std::vector<std::string>> series;
  for (const std::string& path : paths) {
    const std::string name = path.substr(path.rfind('/') + 1);
    std::uint64_t number = 0;
    if (std::from_chars(name.data(), name.data() + name.size(), number, 16).ptr - name.data() != kDigits) {
      classes[path] = path;
      continue;
    }
    const std::string directory = path.substr(0, path.find('/') + 1);
    const std::string extension = name.contains('.') ? name.substr(name.rfind('.')) : "";
    if (directory == "chunks/") {
      classes[directory + (labels.contains(number) ? labels.at(number) : "other") + extension] = path;
    } else {
      series[{directory, extension}].push_back(path);
    }
  }
  for (const auto& [pattern, files] : series) {
    const auto& [directory, extension] = pattern;
    classes[directory + "last" + extension] = files.back();
    if (files.size() > 1) classes[directory + "first" + extension] = files.front();
    if (files.size() > 2) classes[directory + "middle" + extension] = files[files.size() / 2];
  }
  return classes;
}

}  // namespace gfs::sim::matrix
