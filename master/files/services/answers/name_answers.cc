#include "master/files/services/answers/name_answers.h"

#include <algorithm>

#include "bus/files/database_files.h"
#include "master/state/expiry/write_order.h"
#include "master/state/namespace/path.h"

namespace gfs::master {

namespace {

constexpr std::uint32_t kPageMax = 1000;
constexpr std::size_t kPageBytesMax = 512 << 10;  // of paths: a page must fit into a frame

// Returns the inode at this path if it was written or undeleted at `time` or later, and otherwise {0}.
InodeId changed_since(const Namespace& names, std::string_view path, WallMs time) {
  const Result<InodeId> found = names.find(path);
  return found && names.inode(*found)->written >= time ? *found : InodeId();
}

bool is_outdated(const MasterState& state, const TrashItem& item) {
  const Namespace& names = state.names();
  if (const std::optional<std::string> database = main_file_of(item.path))
    return changed_since(names, *database, item.removed).value != 0;
  return std::ranges::any_of(companions_of(item.path), [&](const std::string& path) {
    const InodeId journal = changed_since(names, path, item.removed);
    // An undeleted journal keeps its order.
    return journal.value != 0 && is_copied_companion(path) &&
           order_of(*names.inode(journal)) >= state.order_at(item.removed);
  });
}

}  // namespace

Result<bus::FileInfo> answer(const MasterState& state, bus::Stat ask) {
  Result<InodeId> inode = state.names().find(ask.path);
  if (!inode) return fail(std::move(inode));
  return state.info(*inode, std::move(ask.path));
}

Result<bus::ListGaps::Reply> answer(const MasterState& state, const bus::ListGaps& ask) {
  if (Result<> there = state.check_file(ask.inode); !there) return fail(std::move(there));
  return gaps_of(state, ask.inode, ask.from);
}

bus::ListGaps::Reply gaps_of(const MasterState& state, InodeId inode, std::uint64_t from) {
  bus::ListGaps::Reply reply;
  reply.gaps = state.names().gaps().of(inode).gaps_from(from, bus::ListGaps::kPageMax + 1);
  reply.more = reply.gaps.size() > bus::ListGaps::kPageMax;
  if (reply.more) reply.gaps.pop_back();
  reply.before = state.gaps_before(inode, from);
  reply.begin = state.names().retention().begin(inode);
  reply.expired_gaps = state.names().retention().expired_gaps(inode);
  return reply;
}

Result<bus::Exists::Reply> answer(const MasterState& state, const bus::Exists& ask) {
  Result<InodeId> found = state.names().find(ask.path);
  bus::Exists::Reply reply;
  if (found) {
    reply.exists = true;
    reply.type = state.names().inode(*found)->type;
  } else if (found.error().code != Code::not_found && found.error().code != Code::not_a_directory) {
    return fail(std::move(found));
  }
  return reply;
}

Result<bus::List::Reply> answer(const MasterState& state, bus::List ask) {
  Result<InodeId> directory = state.names().find(ask.path);
  if (!directory) return fail(std::move(directory));
  bus::List::Reply reply;
  if (state.names().inode(*directory)->type != FileType::directory) {
    if (ask.after.empty()) reply.entries.push_back(state.info(*directory, std::move(ask.path)));
    return reply;
  }
  const std::uint32_t limit = std::clamp<std::uint32_t>(ask.limit, 1, kPageMax);
  std::size_t bytes = 0;
  state.names().list(*directory, ask.after, [&](std::string_view name, InodeId inode) {
    if (reply.entries.size() == limit || bytes > kPageBytesMax) {
      reply.more = true;
      return false;
    }
    reply.entries.push_back(state.info(inode, join_path(ask.path, name)));
    bytes += reply.entries.back().path.size() + reply.entries.back().target.size();
    return true;
  });
  return reply;
}

bus::ListTrash::Reply answer(const MasterState& state, const bus::ListTrash& ask, WallMs now) {
  bus::ListTrash::Reply reply;
  reply.now_ms = now;
  const std::uint32_t limit = std::clamp<std::uint32_t>(ask.limit, 1, kPageMax);
  const Namespace& names = state.names();
  std::size_t bytes = 0;
  const auto fits = [&](const TrashItem& item) {
    reply.more = reply.items.size() == limit || bytes > kPageBytesMax;
    bytes += item.path.size();
    return !reply.more;
  };
  if (ask.undeleted) {
    state.undeletes().walk(ask.after_ms, ask.after, [&](const Undeletes::Record& item) {
      if (!fits(item)) return false;
      reply.items.push_back({.item = item.id,
                             .path = item.path,
                             .directories = item.is_empty_directory ? 1u : 0u,
                             .removed_ms = item.removed,
                             .until_ms = item.until,
                             .changed_ms = item.returned,
                             .restored = item.inode,
                             .outdated = names.find(item.path).value_or(InodeId()) != item.inode ||
                                         names.inode(item.inode)->written > item.returned});
      return true;
    });
    return reply;
  }
  names.trash().walk(ask.after_ms, ask.after, [&](const TrashItem& item) {
    if (item.removed == kLingering) return true;
    if (!fits(item)) return false;
    const Inode& inode = *names.inode(names.resolve(item.inode));
    bus::ListTrash::Item shown{
        .item = item.inode, .path = item.path, .type = inode.type, .removed_ms = item.removed, .until_ms = item.until};
    const bool file = inode.type != FileType::directory;
    const Usage below =
        file ? Usage{.files = 1, .bytes = state.size_of(names.resolve(item.inode))} : names.usage(item.inode);
    shown.files = below.files;
    shown.directories = below.directories + !file;
    shown.bytes = below.bytes;
    shown.written_ms = order_of(inode);
    shown.changed_ms = inode.written;
    shown.outdated = file && is_outdated(state, item);
    reply.items.push_back(std::move(shown));
    return true;
  });
  return reply;
}

}  // namespace gfs::master
