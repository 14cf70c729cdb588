// Resolves symbolic links for the commands whose requests take a path literally.
#pragma once

#include "client_cli/cli/session/session.h"

namespace gfs::cli {

// Returns the path itself if it cannot be resolved. The command's own request then reports the cause.
inline std::string real_path(Session& session, const std::string& path) {
  if (path.empty()) return path;
  const auto resolve = [path](Filesystem& filesystem) { return filesystem.real_path(path, true); };
  return session.run<std::string>(resolve).value_or(path);
}

}  // namespace gfs::cli
