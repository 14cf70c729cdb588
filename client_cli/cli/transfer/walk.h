// Walks a tree of the cluster: parents before children, by name. Keeps one page of the master in memory.
#pragma once

#include <functional>
#include <string>

#include "client_cli/cli/session/session.h"

namespace gfs::cli {

struct Visit {
  const FileInfo& info;
  unsigned depth = 0;  // 0: the root of the walk
  bool last = false;   // of its directory
};

// The root comes first. What is made or removed below it meanwhile may be visited or not; an error of `visitor` ends
// the walk.
Result<> walk(Session& session, FileInfo root, const std::function<Result<>(const Visit&)>& visitor);

// Returns true if a path from a listing is too long for a request. Then `exit` becomes kPartly, and the entry is
// reported unless its directory is too long as well.
bool skip_if_too_long(Session& session, std::string_view verb, const std::string& path, int& exit);

Result<FileInfo> stat(Session& session, const std::string& path);
// For callers that will change the file: only the master answers, never a shadow.
Result<FileInfo> stat_for_change(Session& session, const std::string& path);
Result<std::vector<FileInfo>> list(Session& session, const std::string& path);

}  // namespace gfs::cli
