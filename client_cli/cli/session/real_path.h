// Resolves symbolic links for the commands whose requests take a path literally.
#pragma once

#include "client_cli/cli/session/session.h"
#include "client_cli/client/cluster/retry_policy.h"

namespace gfs::cli {

// Fails if the master gives no answer. If it refuses the lookup, returns the path itself, and leaves the error to the
// command's own request.
inline Result<std::string> real_path(Session& session, const std::string& path) {
  if (path.empty()) return path;
  const auto resolve = [path](Filesystem& filesystem) { return filesystem.real_path(path, true); };
  Result<std::string> real = session.run<std::string>(resolve);
  if (real || real.error().code == Code::cancelled || client::is_temporary(real.error().code)) return real;
  return path;
}

}  // namespace gfs::cli
