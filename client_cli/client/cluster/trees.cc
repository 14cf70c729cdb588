#include "client_cli/client/cluster/trees.h"

namespace gfs::client {

namespace {

constexpr std::uint32_t kPage = 1000;

std::string join(const std::string& directory, std::string_view name) {
  std::string path = directory;
  if (!path.ends_with('/')) path += '/';
  return path += name;
}

}  // namespace

Task<bus::ListTree::Reply> tree_page(Context& context, std::string path, std::string after) {
  bus::ListTree ask{path, after, kPage};
  bus::ListTree::Reply page = co_await context.master.ask(std::move(ask), "list the tree " + path, context.deadline());
  if (!after.empty() && page.next == after)
    co_await fail(Code::malformed, "the tree {}: the master's listing does not advance at {}", path, after);
  for (bus::ListTree::Entry& entry : page.entries) entry.info.path = join(path, entry.info.path);
  co_return page;
}

Task<std::vector<bus::ListUsage::Directory>> tree_usage(Context& context, std::string path, bool below) {
  std::vector<bus::ListUsage::Directory> all;
  std::string after;
  do {
    bus::ListUsage ask{path, after, below ? kPage : 0};
    bus::ListUsage::Reply page = co_await context.master.ask(std::move(ask), "usage of " + path, context.deadline());
    if (all.empty()) {
      all.push_back(std::move(page.top));
      all.back().path = path;
    }
    for (bus::ListUsage::Directory& one : page.directories) {
      one.path = join(path, one.path);
      all.push_back(std::move(one));
    }
    if (!page.next.empty() && page.next == after)
      co_await fail(Code::malformed, "the usage of {}: the master's listing does not advance at {}", path, after);
    after = std::move(page.next);
  } while (!after.empty());
  co_return all;
}

}  // namespace gfs::client
