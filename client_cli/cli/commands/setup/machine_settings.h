// The settings files of the Debian package and the tarball, as `setup` and `restore` read and write them.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"

namespace gfs::cli {

// The package creates these files once and never replaces them, so changing them causes no question at an upgrade.
inline constexpr const char* kMasterFile = "/etc/gfs/master.toml";
inline constexpr const char* kChunkserverFile = "/etc/gfs/chunkserver.toml";

struct MasterSettings {
  std::string data, listen, follow, join;
  bool insecure = false;
  bool formatted = false;  // the directory is a master's
  bool standby = false;    // the directory is a shadow's
};
Result<MasterSettings> master_settings();

// The chunkserver's first data directory, which holds its key.
Result<std::string> chunkserver_directory();

// Replaces the file atomically. Comments and all other settings stay.
using SettingChanges = std::vector<std::pair<std::string_view, std::string>>;
Result<> change_settings(const std::string& path, const SettingChanges& changes);

}  // namespace gfs::cli
