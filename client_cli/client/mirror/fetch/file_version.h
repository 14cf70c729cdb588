// FileVersion: one version of a file or link, or of a database together with its journals.
#pragma once

#include <algorithm>

#include "base/database_files.h"
#include "client_cli/client/mirror/state/names.h"

namespace gfs::mirror {

struct FileVersion {
  static Task<FileVersion> in(Target& tree, std::string name, bool is_database) {
    FileVersion version{name, {}, is_database};
    if (std::optional<Entry> main = co_await tree.find(name)) version.files.push_back(*std::move(main));
    for (const std::string& journal : is_database ? companions_of(name) : std::vector<std::string>()) {
      const std::optional<Entry> found = co_await tree.find(journal);
      if (found && found->is_plain_file()) version.files.push_back(*found);
    }
    co_return version;
  }

  bool has_main() const { return !files.empty() && main().name == name; }
  const Entry& main() const { return files.front(); }
  const Entry& newest() const {
    return *std::ranges::max_element(
        files, {}, [&](const Entry& file) { return has_data(file) ? file.attributes.mtime_ms : INT64_MIN; });
  }
  std::string suffix_of(const Entry& file) const { return file.name.substr(name.size()); }
  // A database ignores an empty journal, and rebuilds the index of its log.
  bool has_data(const Entry& file) const {
    return file.name == name || (file.size > 0 && is_copied_companion(file.name));
  }
  // Returns null unless the file with this suffix has data.
  const Entry* find(const std::string& suffix) const {
    const auto found = std::ranges::find(files, name + suffix, &Entry::name);
    return found != files.end() && has_data(*found) ? &*found : nullptr;
  }

  std::string name;
  std::vector<Entry> files;  // the main file comes first
  bool is_database = false;
};

}  // namespace gfs::mirror
