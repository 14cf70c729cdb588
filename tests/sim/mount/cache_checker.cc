#include "tests/sim/mount/cache_checker.h"

#include <sys/stat.h>

namespace gfs::sim::mounts {

namespace {

struct CachedItem {
  std::string path;
  mount::NodeId directory = 0;
  std::string name;
  mount::Status status;
  bool has_status = false;
};

void collect(const SimKernel& kernel, const CachedInode& directory, const std::string& path,
             std::vector<CachedItem>& items) {
  for (const auto& [name, cached] : directory.names) {
    if (!kernel.is_valid(cached->until)) continue;
    const CachedInode& inode = *cached->inode;
    const std::string below = fmt::format("{}/{}", path, name);
    items.push_back({below, directory.node(), name, inode.status, kernel.is_valid(inode.until)});
    collect(kernel, inode, below, items);
  }
}

std::string difference(const CachedItem& item, const bus::InodeRecord& record) {
  const mount::Status& status = item.status;
  const auto differs = [](std::string_view field, auto is, auto should) {
    return std::cmp_equal(is, should) ? "" : fmt::format(" {} {} instead of {}", field, is, should);
  };
  std::string text = differs("inode", status.node, record.inode.value);
  if (!text.empty() || !item.has_status) return text;
  text += differs("link count", status.links, record.links);
  if (S_ISREG(status.mode)) text += differs("size", status.size, record.size);
  if (record.attributes.mode != bus::Attributes::kKeep)
    text += differs("mode", status.mode & ~S_IFMT, record.attributes.mode);
  return text +
         differs("mtime", status.mtime.tv_sec * 1000 + status.mtime.tv_nsec / 1'000'000, record.attributes.mtime_ms);
}

Task<> check_content(Scene& scene, const MountProcess& process, std::string path, std::string shown) {
  const std::string content = co_await scene.read_file(path);
  if (shown == content) co_return;
  scene.found("caches", fmt::format("{} shows {} bytes of {}, which has {}; they differ from byte {} on", process.host,
                                    shown.size(), path, content.size(),
                                    std::ranges::mismatch(shown, content).in1 - shown.begin()));
}

Task<> check_directory(Scene& scene, MountProcess& process, std::string directory) {
  for (const auto& [name, status] : co_await process.calls.list(directory, false)) {
    const std::string path = fmt::format("{}/{}", directory, name);
    if (S_ISDIR(status.mode)) co_await check_directory(scene, process, path);
    if (S_ISREG(status.mode)) co_await check_content(scene, process, path, co_await process.calls.read_file(path));
  }
}

}  // namespace

Task<std::size_t> check_cached_items(Scene& scene, MountProcess& process) {
  std::vector<CachedItem> items;
  collect(process.kernel, *process.kernel.root(), "", items);
  const InodeId top = (co_await scene.client().stat(kTop)).inode;
  std::vector<Task<bus::MountLook::Reply>> looks;
  for (const CachedItem& item : items) {
    const InodeId directory = item.directory == mount::kRootNode ? top : InodeId{item.directory};
    looks.push_back(scene.ask_master(bus::MountLook{.inode = directory, .name = item.name}));
  }
  const std::vector<Result<bus::MountLook::Reply>> replies = co_await all_of(std::move(looks));
  for (std::size_t i = 0; i < items.size(); ++i) {
    const std::string wrong = replies[i] ? difference(items[i], replies[i]->record) : " " + replies[i].error().text();
    if (!wrong.empty()) scene.found("caches", fmt::format("{} caches {} with{}", process.host, items[i].path, wrong));
  }
  co_return items.size();
}

Task<> check_contents(Scene& scene, MountProcess& process, std::string directory) {
  for (const auto& [path, file] : process.kept_open)
    co_await check_content(scene, process, path, co_await file->read_all());
  co_await check_directory(scene, process, std::move(directory));
}

}  // namespace gfs::sim::mounts
