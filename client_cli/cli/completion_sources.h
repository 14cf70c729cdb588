// What completion can offer in a session: paths in the cluster and on this machine, and the names of servers, cursors
// and the like.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "client_cli/cli/completion.h"
#include "client_cli/cli/session/session.h"

namespace gfs::cli {

// Queries to the cluster time out after two seconds and yield no names, so that they do not block typing.
class CompletionSources {
 public:
  explicit CompletionSources(Session& session) : session_(session) {}

  Directories directories();  // refers to this object
  void forget() { cache_.clear(); }

 private:
  std::vector<std::string> remote_names(const std::string& directory);
  KnownNames known(Takes takes);
  template <class T>
  Result<T> ask(std::function<Task<T>(Filesystem&)> query);

  Session& session_;
  struct Cached {
    std::chrono::steady_clock::time_point since;
    std::vector<std::string> names;
  };
  std::map<std::string, Cached> cache_;  // the last directory, for a second Tab
};

}  // namespace gfs::cli
