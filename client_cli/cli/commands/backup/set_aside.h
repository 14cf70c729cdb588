// The warning that the directory of a continuous backup has further backups.
#pragma once

#include "client_cli/cli/session/session.h"
#include "master/files/backup/restore.h"

namespace gfs::cli {

inline void warn_of_backups_set_aside(Session& session, const std::string& path) {
  for (const std::string& name : master::backups_set_aside(path))
    session.warn(fmt::format("{}/{} was set aside, and may have changes that the current backup lacks", path, name));
}

}  // namespace gfs::cli
