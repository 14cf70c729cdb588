#include "master/state/namespace/tree_walk.h"

#include "master/state/namespace/path.h"

namespace gfs::master {

std::string TreeWalk::run(InodeId top, std::string_view after, const Visitor& visitor) {
  open_.push_back({top, 0, {}});
  resume_after(after, visitor);
  while (!open_.empty()) {
    if (!step(visitor)) return path_;
  }
  return {};
}

// Returns to the place where the walk stopped, as far as the directories on the way still exist. If the name visited
// last is a directory, its content comes next.
void TreeWalk::resume_after(std::string_view after, const Visitor& visitor) {
  while (!after.empty()) {
    const std::size_t slash = after.find('/');
    open_.back().after = after.substr(0, slash);
    const InodeId next = names_.child(open_.back().directory, open_.back().after);
    if (next.value == 0 || !enter(next, visitor) || slash == after.npos) return;
    after.remove_prefix(slash + 1);
  }
}

bool TreeWalk::enter(InodeId inode, const Visitor& visitor) {
  if (names_.inode(inode)->type != FileType::directory || !visitor.enters(inode)) return false;
  path_.resize(open_.back().prefix);
  (path_ += open_.back().after) += '/';
  open_.push_back({inode, path_.size(), {}});
  return true;
}

bool TreeWalk::step(const Visitor& visitor) {
  Level& level = open_.back();
  InodeId inner;
  bool stopped = false, any = false, more = false;
  names_.list(level.directory, level.after, [&](std::string_view name, InodeId inode) {
    // Read one name ahead, to find out whether the previous name was the last.
    more = stopped || inner.value != 0;
    if (more) return false;
    any = true;
    path_.resize(level.prefix);
    path_ += name;
    stopped = !visitor.visit(path_, inode);
    if (!stopped && names_.inode(inode)->type == FileType::directory && visitor.enters(inode)) {
      level.after = name;
      inner = inode;
    }
    return true;
  });
  if (any && !more) visitor.last();
  if (stopped) return false;
  if (inner.value == 0 || !enter(inner, visitor)) open_.pop_back();
  return true;
}

Result<> check_path_lengths(const Namespace& names, InodeId top, std::string_view source, std::string_view target,
                            std::size_t limit) {
  std::size_t length = target.size();  // of the latest entry
  // Skips directories whose entries would fit even if all their subdirectories were nested and had the longest names.
  const auto may_exceed = [&](InodeId directory) {
    return length + (names.usage(directory).directories + 1) * (kComponentMax + 1) > limit;
  };
  const Inode* inode = names.inode(top);
  const bool longer = target.size() > source.size() || source == "/";
  if (!longer || length > limit || inode == nullptr || inode->type != FileType::directory || !may_exceed(top))
    return {};
  const auto fits = [&](const std::string& path, InodeId) {
    length = target.size() + 1 + path.size();
    return length <= limit;
  };
  (void)TreeWalk(names).run(top, {}, {fits, may_exceed});
  if (length <= limit) return {};
  return fail(Code::invalid_argument, "an entry below {} would get a path of {} bytes, and the limit is {}", source,
              length, limit);
}

}  // namespace gfs::master
