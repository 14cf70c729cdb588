// How a PrivateTree is compared with its model.
#include <fmt/ranges.h>
#include <sys/stat.h>

#include <cerrno>
#include <ranges>

#include "tests/sim/mount/users/private_tree.h"

namespace gfs::sim::mounts {

Task<> PrivateTree::check_all(MountProcess& process) {
  for (const auto& [path, inode] : tree_) co_await check(process, path, true);
}

Task<> PrivateTree::check_from_outside() {
  for (const auto& [path, inode] : tree_) {
    if (S_ISREG(inode->mode)) compare(path + " (ordinary client)", co_await scene_.read_file(path), inode->content);
  }
}

Task<> PrivateTree::check(MountProcess& process, std::string path, bool deeply) {
  Result<mount::Status> status = co_await process.calls.status(path).outcome();
  if (!tree_.contains(path)) {
    if (status) scene_.found("posix", path + " still exists");
    if (!status && errno_of(status.error()) != ENOENT) co_await fail(std::move(status));
    co_return;
  }
  Inode& inode = *tree_.at(path);
  compare(path, inode, co_await std::move(status));
  if (!deeply) co_return;
  if (S_ISREG(inode.mode)) compare(path, co_await process.calls.read_file(path), inode.content);
  if (S_ISLNK(inode.mode)) compare(path, co_await process.calls.read_link(path), inode.content);
  if (S_ISDIR(inode.mode)) {
    const auto listed = co_await process.calls.list(path, random_.chance(0.5), random_.between(1, 8));
    std::vector<std::string> paths;
    for (const auto& [name, ignored] : listed) paths.push_back(fmt::format("{}/{}", path, name));
    if (paths != children(path)) scene_.found("posix", fmt::format("{} lists {}, not {}", path, paths, children(path)));
  }
  std::map<std::string, std::string> xattrs;
  for (const bus::ExtendedAttribute& one : co_await process.calls.xattrs(path)) xattrs[one.name] = one.value;
  if (xattrs != inode.xattrs) scene_.found("posix", path + " has the wrong extended attributes");
}

Task<> PrivateTree::recover(MountProcess& process) {
  if (!interrupted_) co_return;
  process.note("recover " + top_);
  co_await process.calls.idle();
  co_await process.calls.sync_directory(top_);
  std::map<std::string, mount::NodeId> found{{top_, tree_.at(top_)->node}};
  co_await find_names(process, top_, found);
  const auto is_found = [&found](const Tree& tree) {
    return std::ranges::equal(tree, found, [](const auto& should, const auto& is) {
      return should.first == is.first && (should.second->node == 0 || should.second->node == is.second);
    });
  };
  if (pending_ && !is_found(tree_) && is_found(*pending_)) tree_ = *pending_;
  pending_.reset();
  if (!is_found(tree_)) {
    scene_.found("posix", fmt::format("after an interruption there are {}, not {}", found, std::views::keys(tree_)));
    co_return;
  }
  for (const auto& [path, inode] : tree_) {
    if (!inode->settled) co_await check_unsettled(process, path);
  }
  // Writes of a dead mount can still arrive, so the content of these files is never certain.
  for (const auto& [path, inode] : Tree(tree_)) {
    if (inode->settled) continue;
    pending_.emplace(tree_).erase(path);
    tree_.at(path.substr(0, path.rfind('/')))->mtime.reset();
    co_await process.calls.remove(path, false);
    tree_ = *std::exchange(pending_, std::nullopt);
  }
  co_await check_all(process);
  interrupted_ = false;
}

Task<> PrivateTree::check_unsettled(MountProcess& process, std::string path) {
  Inode& inode = *tree_.at(path);
  if (S_ISREG(inode.mode)) {
    const std::string content = co_await process.calls.read_file(path);
    const std::size_t certain = inode.all_or_nothing && !content.empty() ? std::string::npos : inode.intact;
    compare(path + " (interrupted)", content.substr(0, certain), inode.content.substr(0, certain));
    co_return;
  }
  inode.mode = (co_await process.calls.status(path)).mode;
  inode.atime = inode.mtime = std::nullopt;
  inode.xattrs.clear();
  for (const bus::ExtendedAttribute& one : co_await process.calls.xattrs(path)) inode.xattrs[one.name] = one.value;
  inode.settled = true;
}

Task<> PrivateTree::find_names(MountProcess& process, std::string directory,
                               std::map<std::string, mount::NodeId>& found) {
  for (const auto& [name, status] : co_await process.calls.list(directory, false)) {
    const std::string path = fmt::format("{}/{}", directory, name);
    found[path] = status.node;
    if (S_ISDIR(status.mode)) co_await find_names(process, path, found);
  }
}

void PrivateTree::compare(const std::string& path, Inode& inode, const mount::Status& status) {
  ++calls_checked_;
  const auto expect = [&](std::string_view field, std::uint64_t is, std::uint64_t should) {
    if (is != should) scene_.found("posix", fmt::format("the {} of {} is {}, not {}", field, path, is, should));
  };
  const auto nanoseconds = [](const timespec& time) { return time.tv_sec * 1'000'000'000 + time.tv_nsec; };
  if (inode.node == 0) inode.node = status.node;
  expect("inode", status.node, inode.node);
  if (path != top_) expect("mode", status.mode, inode.mode);
  expect("device", status.device, inode.device);
  expect("owner", status.uid, SystemCalls::kUser.uid);
  if (inode.mtime) expect("mtime", nanoseconds(status.mtime), nanoseconds(*inode.mtime));
  if (inode.atime) expect("atime", nanoseconds(status.atime), nanoseconds(*inode.atime));
  if (S_ISDIR(inode.mode)) {
    const auto is_directory = [this](const std::string& child) { return S_ISDIR(tree_.at(child)->mode); };
    expect("link count", status.links, 2 + std::ranges::count_if(children(path), is_directory));
  } else {
    const auto is_its_name = [&inode](const auto& one) { return one.second.get() == &inode; };
    expect("link count", status.links, std::ranges::count_if(tree_, is_its_name));
    expect("size", status.size, inode.content.size());
  }
}

void PrivateTree::compare(const std::string& path, std::string_view is, std::string_view should) {
  if (is == should) return;
  scene_.found("posix", fmt::format("{} has {} bytes and should have {}; they differ from byte {} on", path, is.size(),
                                    should.size(), std::ranges::mismatch(is, should).in1 - is.begin()));
}

}  // namespace gfs::sim::mounts
