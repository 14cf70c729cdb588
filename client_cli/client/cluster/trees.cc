#include "client_cli/client/cluster/trees.h"

#include <algorithm>

#include "client_cli/client/cluster/pages.h"

namespace gfs::client {

namespace {

using bus::FileInfo;
using bus::FileType;

constexpr std::uint32_t kPage = 1000;

std::string join(const std::string& directory, std::string_view name) {
  std::string path = directory;
  if (!path.ends_with('/')) path += '/';
  return path += name;
}

// A directory that is being listed, for a master that does not know ListTree.
struct Level {
  std::string path;
  std::string after;  // the name visited last
  std::vector<FileInfo> entries = {};
  std::size_t next = 0;
  bool more = true;  // more entries follow those in `entries`
};

// The levels that are open after a page that ended at `after`.
std::vector<Level> levels_at(const std::string& top, std::string_view after) {
  std::vector<Level> levels{{top, {}}};
  while (!after.empty()) {
    const std::size_t slash = after.find('/');
    levels.back().after = after.substr(0, slash);
    std::string path = join(levels.back().path, levels.back().after);
    levels.push_back({std::move(path), {}});
    if (slash == after.npos) break;
    after.remove_prefix(slash + 1);
  }
  return levels;
}

// Reads the next entries of a level. A directory below the top may be gone by now.
Task<> read_more(Context& context, Level& level, bool top) {
  bus::List ask{level.path, level.after, kPage};
  Result<bus::List::Reply> page =
      co_await context.master.ask(std::move(ask), "list " + level.path, context.deadline()).outcome();
  const bool gone = !page && (page.error().code == Code::not_found || page.error().code == Code::not_a_directory);
  if (gone && !top) page = bus::List::Reply{};
  if (!page) co_await fail(std::move(page));
  const bool file = page->entries.size() == 1 && page->entries.front().path == level.path;
  if (file && top) co_await fail(Code::not_a_directory, "{} is not a directory", level.path);
  if (file) page->entries.clear();
  level.entries = std::move(page->entries);
  level.next = 0;
  level.more = page->more && !level.entries.empty();
}

Task<bus::ListTree::Reply> page_by_lists(Context& context, std::string top, std::string after) {
  std::vector<Level> levels = levels_at(top, after);
  bus::ListTree::Reply reply;
  while (!levels.empty()) {
    Level& level = levels.back();
    if (level.next == level.entries.size()) {
      if (level.more) {
        co_await read_more(context, level, levels.size() == 1);
      } else {
        levels.pop_back();
      }
      continue;
    }
    if (reply.entries.size() == kPage) {
      reply.next = reply.entries.back().info.path.substr(join(top, "").size());
      break;
    }
    FileInfo& info = level.entries[level.next++];
    level.after = info.path.substr(info.path.rfind('/') + 1);
    const bool directory = info.type == FileType::directory;
    reply.entries.push_back({std::move(info), level.next == level.entries.size() && !level.more});
    if (directory) levels.push_back({reply.entries.back().info.path, {}});
  }
  co_return reply;
}

// Adds up a tree for a master that does not know ListUsage.
Task<std::vector<bus::ListUsage::Directory>> add_up(Context& context, std::string top, bool below) {
  std::vector<bus::ListUsage::Directory> all{{top}};
  std::vector<std::size_t> open{0};  // the indices in `all` of the current entry's ancestors
  for (Pages<bus::ListTree::Reply> pages(std::bind_front(tree_page, std::ref(context), top)); pages.more();) {
    for (const bus::ListTree::Entry& entry : co_await pages.next()) {
      const FileInfo& info = entry.info;
      while (open.size() > 1 && !info.path.starts_with(all[open.back()].path + "/")) open.pop_back();
      const bool directory = info.type == FileType::directory;
      for (std::size_t above : open) {
        ++(directory ? all[above].directories : all[above].files);
        all[above].bytes += info.size;
      }
      if (!directory) continue;
      open.push_back(all.size());
      all.push_back({info.path});
    }
  }
  if (!below) all.resize(1);
  co_return all;
}

}  // namespace

Task<bus::ListTree::Reply> tree_page(Context& context, std::string path, std::string after) {
  bus::ListTree ask{path, after, kPage};
  Result<bus::ListTree::Reply> page =
      co_await context.master.ask(std::move(ask), "list the tree " + path, context.deadline()).outcome();
  if (!page && page.error().code == Code::unknown_kind)
    co_return co_await page_by_lists(context, std::move(path), std::move(after));
  if (!page) co_await fail(std::move(page));
  if (!after.empty() && page->next == after)
    co_await fail(Code::malformed, "the tree {}: the master's listing does not advance at {}", path, after);
  for (bus::ListTree::Entry& entry : page->entries) entry.info.path = join(path, entry.info.path);
  co_return std::move(page);
}

Task<std::vector<bus::ListUsage::Directory>> tree_usage(Context& context, std::string path, bool below) {
  std::vector<bus::ListUsage::Directory> all;
  std::string after;
  do {
    bus::ListUsage ask{path, after, below ? kPage : 0};
    Result<bus::ListUsage::Reply> page =
        co_await context.master.ask(std::move(ask), "usage of " + path, context.deadline()).outcome();
    if (!page && page.error().code == Code::unknown_kind) co_return co_await add_up(context, std::move(path), below);
    if (!page) co_await fail(std::move(page));
    if (all.empty()) {
      all.push_back(std::move(page->top));
      all.back().path = path;
    }
    for (bus::ListUsage::Directory& one : page->directories) {
      one.path = join(path, one.path);
      all.push_back(std::move(one));
    }
    if (!page->next.empty() && page->next == after)
      co_await fail(Code::malformed, "the usage of {}: the master's listing does not advance at {}", path, after);
    after = std::move(page->next);
  } while (!after.empty());
  co_return all;
}

}  // namespace gfs::client
