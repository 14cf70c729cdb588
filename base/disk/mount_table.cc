#include "base/disk/mount_table.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string_view>

namespace gfs {

namespace {

// The kernel writes white space and backslashes in paths as \ooo.
std::string without_octal_escapes(std::string_view text) {
  constexpr std::size_t kEscapeSize = 4;
  std::string plain;
  while (!text.empty()) {
    unsigned char letter = 0;
    const bool escaped = text.size() >= kEscapeSize && text.front() == '\\' &&
                         std::from_chars(text.data() + 1, text.data() + kEscapeSize, letter, 8).ec == std::errc();
    plain += escaped ? static_cast<char>(letter) : text.front();
    text.remove_prefix(escaped ? kEscapeSize : 1);
  }
  return plain;
}

bool is_bound_onto_itself(const MountTable& table, const MountEntry& mount) {
  const auto below = std::ranges::find(table, mount.parent, &MountEntry::id);
  if (below == table.end() || below->id == mount.id) return false;
  using std::filesystem::path;
  return below->device == mount.device &&
         path(mount.root).lexically_relative(below->root) == path(mount.point).lexically_relative(below->point);
}

bool is_subvolume_of(const MountEntry& mount, const std::string& fstab_options) {
  std::istringstream options(fstab_options);
  for (std::string option; std::getline(options, option, ',');) {
    if (option.starts_with("subvol=") && !option.starts_with("subvol=/")) option.insert(option.find('=') + 1, "/");
    if (option.ends_with('/')) option.pop_back();
    if (option.starts_with("subvolid=") ? (mount.options + ",").contains(option + ",subvol=" + mount.root + ",")
                                        : option == "subvol=" + mount.root)
      return true;
  }
  return false;
}

}  // namespace

MountTable read_mount_table(const std::string& file) {
  MountTable table;
  std::ifstream lines(file);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream fields(line);
    MountEntry mount;
    fields >> mount.id >> mount.parent >> mount.device >> mount.root >> mount.point >> mount.flags;
    for (std::string skipped; fields >> skipped && skipped != "-";) continue;
    if (!(fields >> mount.type)) continue;
    mount.options = line.substr(line.rfind(' ') + 1);  // the source before them may be empty
    mount.root = without_octal_escapes(mount.root);
    mount.point = without_octal_escapes(mount.point);
    table.push_back(std::move(mount));
  }
  return table;
}

bool has_mount_on(const MountTable& table, const std::string& path, const std::string& fstab_options) {
  return std::ranges::any_of(table, [&](const MountEntry& mount) {
    return mount.point == path && (!is_bound_onto_itself(table, mount) || is_subvolume_of(mount, fstab_options));
  });
}

}  // namespace gfs
