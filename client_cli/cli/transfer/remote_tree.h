// Resolves the paths in the cluster that commands name.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <unordered_map>

#include "client_cli/cli/session/session.h"
#include "client_cli/cli/transfer/destination.h"
#include "client_cli/transfer/tree_cursor.h"

namespace gfs::cli {

// Like stat(2), follows all links in the path. Updates `path` to the resolved path, even if that is missing. With
// `for_change`, only the master is queried, never a shadow.
Result<FileInfo> stat_followed(Session& session, std::string& path, bool for_change = false);

// Returns the path that a command argument stands for, after following a link at its end. A missing path is no error here.
Result<std::string> followed_path(Session& session, std::string_view text, bool for_change);

// Resolves the last argument of put, cp, mv and ln. `text` is the argument as it was typed.
Result<Destination> destination_in_cluster(Session& session, std::string path, std::string_view text,
                                           bool for_change = false);

// Opens the targets of a command. With many sources, it lists the destination once instead of asking for each target.
class RemoteTargets {
 public:
  RemoteTargets(Session& session, Destination destination, std::span<const std::string> sources);
  // The tree is empty if the path does not exist.
  Result<Tree> open(const std::string& path);

 private:
  Result<std::optional<FileInfo>> find(const std::string& path);
  Result<> list_destination();

  Session& session_;
  const Destination destination_;
  std::unordered_map<std::string, std::optional<FileInfo>> expected_;  // by path; empty with few sources
  bool listed_ = false;
};

}  // namespace gfs::cli
