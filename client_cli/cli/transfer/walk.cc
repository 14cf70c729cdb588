#include "client_cli/cli/transfer/walk.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "client_cli/cli/session/exit_code.h"
#include "client_cli/client/transfer/paths.h"

namespace gfs::cli {

Result<FileInfo> stat(Session& session, const std::string& path) {
  return session.run<FileInfo>([path](Filesystem& filesystem) { return filesystem.stat(path); });
}

Result<FileInfo> stat_for_change(Session& session, const std::string& path) {
  return session.run<FileInfo>([path](Filesystem& filesystem) { return filesystem.stat_at_master(path); });
}

Result<std::vector<FileInfo>> list(Session& session, const std::string& path) {
  return session.run<std::vector<FileInfo>>([path](Filesystem& filesystem) { return filesystem.list(path); });
}

bool skip_if_too_long(Session& session, std::string_view verb, const std::string& path, int& exit) {
  const Result<> fits = transfer::check_length(path);
  if (fits) return false;
  if (transfer::check_length(transfer::parent_of(path))) session.report(verb, fits.error());
  exit = kPartly;
  return true;
}

Result<> walk(Session& session, FileInfo root, const std::function<Result<>(const Visit&)>& visitor) {
  Result<> visited = visitor({root, 0, true});
  if (!visited || root.type != FileType::directory) return visited;
  const std::size_t above = root.path.size() - (root.path.ends_with('/') ? 1 : 0);
  std::string after;
  do {
    auto ask = [&root, &after](Filesystem& filesystem) { return filesystem.tree_page(root.path, after); };
    Result<bus::ListTree::Reply> page = session.run<bus::ListTree::Reply>(ask);
    if (!page) return fail(std::move(page));
    for (const auto& [info, last] : page->entries) {
      const auto depth = std::ranges::count(std::string_view(info.path).substr(above), '/');
      visited = visitor({info, static_cast<unsigned>(depth), last});
      if (!visited) return visited;
    }
    after = std::move(page->next);
  } while (!after.empty());
  return {};
}

}  // namespace gfs::cli
