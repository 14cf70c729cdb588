#include "master/files/services/answers/tree_answers.h"

#include <algorithm>
#include <string>

#include "master/state/namespace/tree_walk.h"

namespace gfs::master {

namespace {

constexpr std::uint32_t kPageMax = 1000;
constexpr std::size_t kPageBytesMax = 512 << 10;  // of paths: a page must fit into a frame
constexpr std::size_t kNamesScannedMax = 20'000;  // some milliseconds
constexpr std::size_t kCursorMax = 32 << 10;      // a mount makes paths of up to 16 KiB

Result<InodeId> top_of(const MasterState& state, std::string_view path, std::string_view after) {
  if (after.size() > kCursorMax) return fail(Code::invalid_argument, "the page's begin is not valid");
  Result<InodeId> top = state.names().find(path);
  if (top && state.names().inode(*top)->type != FileType::directory)
    return fail(Code::not_a_directory, "{} is not a directory", path);
  return top;
}

bus::ListUsage::Directory describe(const Namespace& names, std::string path, InodeId directory) {
  const Usage below = names.usage(directory);
  return {std::move(path), below.files, below.directories, below.bytes};
}

}  // namespace

Result<bus::ListTree::Reply> answer(const MasterState& state, const bus::ListTree& ask) {
  Result<InodeId> top = top_of(state, ask.path, ask.after);
  if (!top) return fail(std::move(top));
  const std::uint32_t limit = std::clamp<std::uint32_t>(ask.limit, 1, kPageMax);
  bus::ListTree::Reply reply;
  reply.entries.reserve(limit);
  std::size_t bytes = 0;
  TreeWalk::Visitor visitor;
  visitor.visit = [&](const std::string& path, InodeId inode) {
    reply.entries.push_back({state.info(inode, path)});
    const bus::FileInfo& info = reply.entries.back().info;
    // The size of a link is the length of its target, which is part of the reply.
    bytes += path.size() + (info.type == FileType::file ? 0 : info.size);
    return reply.entries.size() < limit && bytes <= kPageBytesMax;
  };
  visitor.enters = [&](InodeId directory) { return state.names().inode(directory)->size > 0; };
  visitor.last = [&] { reply.entries.back().last = true; };
  reply.next = TreeWalk(state.names()).run(*top, ask.after, visitor);
  return reply;
}

Result<bus::ListUsage::Reply> answer(const MasterState& state, const bus::ListUsage& ask) {
  Result<InodeId> top = top_of(state, ask.path, ask.after);
  if (!top) return fail(std::move(top));
  const Namespace& names = state.names();
  bus::ListUsage::Reply reply;
  reply.top = describe(names, {}, *top);
  const std::uint32_t limit = std::min(ask.limit, kPageMax);
  if (limit == 0 || reply.top.directories == 0) return reply;
  std::size_t bytes = 0, scanned = 0;
  TreeWalk::Visitor visitor;
  visitor.visit = [&](const std::string& path, InodeId inode) {
    if (names.inode(inode)->type == FileType::directory) {
      reply.directories.push_back(describe(names, path, inode));
      bytes += path.size();
    }
    return reply.directories.size() < limit && bytes <= kPageBytesMax && ++scanned < kNamesScannedMax;
  };
  visitor.enters = [&](InodeId directory) { return names.usage(directory).directories > 0; };
  reply.next = TreeWalk(names).run(*top, ask.after, visitor);
  return reply;
}

}  // namespace gfs::master
