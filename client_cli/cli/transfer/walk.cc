#include "client_cli/cli/transfer/walk.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "client_cli/cli/session/exit_code.h"
#include "client_cli/client/cluster/pages.h"
#include "client_cli/transfer/paths.h"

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
  using Pages = client::Pages<bus::ListTree::Reply>;
  for (std::optional<Pages> pages; !pages || pages->more();) {
    Result<Pages::Entries> page = session.run<Pages::Entries>([&](Filesystem& filesystem) {
      if (!pages) pages.emplace(std::bind_front(&Filesystem::tree_page, &filesystem, root.path));
      return pages->next();
    });
    if (!page) return fail(std::move(page));
    for (const auto& [info, last] : *page) {
      const auto depth = std::ranges::count(std::string_view(info.path).substr(above), '/');
      visited = visitor({info, static_cast<unsigned>(depth), last});
      if (!visited) return visited;
    }
  }
  return {};
}

}  // namespace gfs::cli
