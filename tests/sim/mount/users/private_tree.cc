// The calls that a PrivateTree makes. private_tree_checks.cc compares their effects with the model.
#include "tests/sim/mount/users/private_tree.h"

#include <sys/stat.h>

#include <cerrno>
#include <cstring>

#include "client_cli/mount/errors.h"

namespace gfs::sim::mounts {

namespace {

constexpr std::size_t kSurelyPacked = 8 << 10;

bool is_within(const std::string& path, const std::string& top) { return path == top || path.starts_with(top + "/"); }

}  // namespace

PrivateTree::PrivateTree(Scene& scene, std::string top, std::uint64_t seed)
    : scene_(scene), top_(std::move(top)), random_(seed) {
  tree_[top_] = std::make_shared<Inode>(S_IFDIR);
}

Task<> PrivateTree::round(MountProcess& process) {
  co_await recover(process);
  interrupted_ = true;
  const std::uint64_t choice = random_.below(100);
  if (choice < 40) {
    co_await use_file(process);
  } else if (choice < 80) {
    co_await change_names(process);
  } else if (choice < 97) {
    co_await change_attributes(process, nullptr);
  } else {
    co_await check_all(process);
  }
  interrupted_ = false;
}

// The names of directories begin with d and all others with f, so the kernel has no reason to refuse a call itself.
Task<> PrivateTree::change_names(MountProcess& process) {
  const std::uint64_t choice = random_.below(100);
  const std::string old = existing_path();
  const char kind = old == top_ ? 'd' : old[old.rfind('/') + 1];
  if (choice < 25 || old == top_) {
    const bool directory = random_.chance(0.6);
    return make(process, any_path(directory ? 'd' : 'f'), directory);
  }
  if (choice < 45 && kind == 'f') return link(process, old, any_path('f'));
  if (choice < 65) return remove(process, random_.chance(0.9) ? old : any_path(kind), kind == 'd');
  return rename(process, old, any_path(kind));
}

Task<> PrivateTree::make(MountProcess& process, std::string path, bool directory) {
  const std::uint32_t type =
      directory ? S_IFDIR
                : random_.pick<std::uint32_t>({S_IFLNK, S_IFLNK, S_IFREG, S_IFIFO, S_IFSOCK, S_IFCHR, S_IFBLK});
  mount::NewInode made{.mode = type | (type == S_IFLNK ? 0777 : 0750), .owner = SystemCalls::kUser};
  if (type == S_IFLNK) made.target = fmt::format("../target{}", random_.below(1000));
  if (type == S_IFCHR || type == S_IFBLK) made.device = static_cast<std::uint32_t>(random_.next());
  Tree after = tree_;
  const bool is_new = after.emplace(path, std::make_shared<Inode>(made.mode, made.device, made.target)).second;
  co_await apply(process, fmt::format("make {} {:o}", path, made.mode), process.calls.make(path, made),
                 is_new ? 0 : EEXIST, std::move(after));
}

Task<> PrivateTree::link(MountProcess& process, std::string from, std::string to) {
  Tree after = tree_;
  const bool is_new = after.emplace(to, tree_.at(from)).second;
  co_await apply(process, fmt::format("link {} {}", from, to), process.calls.link(from, to), is_new ? 0 : EEXIST,
                 std::move(after));
}

Task<> PrivateTree::remove(MountProcess& process, std::string path, bool directory) {
  Tree after = tree_;
  const int expected = after.erase(path) == 0 ? ENOENT : children(path).empty() ? 0 : ENOTEMPTY;
  co_await apply(process, "remove " + path, process.calls.remove(path, directory), expected, std::move(after));
}

Task<> PrivateTree::rename(MountProcess& process, std::string from, std::string to) {
  using Mode = mount::RenameMode;
  if (is_within(from, to) || is_within(to, from)) co_return;
  const Mode mode = random_.pick<Mode>({Mode::replace, Mode::replace, Mode::no_replace, Mode::exchange});
  const bool exists = tree_.contains(to);
  int expected = 0;
  if (mode == Mode::exchange && !exists) expected = ENOENT;
  if (mode == Mode::no_replace && exists) expected = EEXIST;
  if (mode == Mode::replace && !children(to).empty()) expected = ENOTEMPTY;
  Tree after;
  for (const auto& [path, inode] : tree_) {
    if (is_within(path, from)) {
      after[to + path.substr(from.size())] = inode;
    } else if (!is_within(path, to)) {
      after[path] = inode;
    } else if (mode == Mode::exchange) {
      after[from + path.substr(to.size())] = inode;
    }
  }
  if (exists && tree_.at(to) == tree_.at(from)) after = tree_;  // two names of one file
  co_await apply(process, fmt::format("rename {} {} mode {}", from, to, std::to_underlying(mode)),
                 process.calls.rename(from, to, mode), expected, std::move(after));
}

Task<> PrivateTree::apply(MountProcess& process, std::string what, Task<> call, int expected, Tree after) {
  process.note(what);
  std::vector<std::pair<std::string, Ref>> changed;
  if (expected == 0) {
    std::ranges::set_symmetric_difference(tree_, after, std::back_inserter(changed));
    pending_ = std::move(after);
  }
  for (const auto& [path, inode] : changed) {
    const auto parent = tree_.find(path.substr(0, path.rfind('/')));
    if (parent != tree_.end()) parent->second->mtime.reset();
  }
  Result<> done = co_await std::move(call).outcome();
  const int got = done ? 0 : errno_of(done.error());
  if (got == EIO) co_await std::move(done);
  if (got != expected) {
    scene_.found("posix", fmt::format("{} gives \"{}\" instead of \"{}\"", what, done ? "success" : done.error().text(),
                                      std::strerror(expected)));
  }
  if (pending_) tree_ = *std::exchange(pending_, std::nullopt);
  for (const auto& [path, inode] : changed) {
    co_await check(process, path, false);
    co_await check(process, path.substr(0, path.rfind('/')), false);
  }
}

Task<> PrivateTree::change_attributes(MountProcess& process, Ref open_file) {
  const std::string path = existing_path();
  const Ref inode = tree_.at(path);
  if (path == top_ || S_ISLNK(inode->mode)) co_return;
  unsettle(*inode, inode->content.size());
  const auto any_time = [this] {
    return timespec{static_cast<time_t>(random_.below(2'000'000'000)), static_cast<long>(random_.below(1'000'000'000))};
  };
  if (random_.chance(0.3) && (S_ISREG(inode->mode) || S_ISDIR(inode->mode))) {
    co_await change_xattr(process, path);
  } else {
    mount::StatusChange change;
    if (random_.chance(0.2) && S_ISREG(inode->mode)) {
      change.size = random_.below(inode->content.size() * 3 / 2 + 10);
      unsettle(*inode, *change.size);
      inode->content.resize(*change.size);
      inode->mtime.reset();
    } else if (random_.chance(0.5)) {
      inode->mode = *(change.mode = (inode->mode & S_IFMT) | static_cast<std::uint32_t>(random_.below(01000)));
    } else {
      inode->mtime = change.mtime = any_time();
      if (random_.chance(0.5)) inode->atime = change.atime = any_time();
    }
    process.note(fmt::format("{} {}", change.size ? fmt::format("truncate to {}", *change.size) : "change", path));
    co_await process.calls.change(path, change);
  }
  inode->settled = inode != open_file;
  co_await check(process, path, true);
}

Task<> PrivateTree::change_xattr(MountProcess& process, std::string path) {
  using Mode = mount::XattrMode;
  std::map<std::string, std::string>& xattrs = tree_.at(path)->xattrs;
  const bus::ExtendedAttribute attribute{fmt::format("user.{}", random_.below(2)), random_bytes(random_.below(40))};
  const Mode mode = random_.pick<Mode>({Mode::any, Mode::create, Mode::replace, Mode::remove});
  const bool exists = xattrs.contains(attribute.name);
  int expected = mode == Mode::create && exists ? EEXIST : 0;
  if ((mode == Mode::replace || mode == Mode::remove) && !exists) expected = ENODATA;
  process.note(fmt::format("set {} of {} mode {}", attribute.name, path, std::to_underlying(mode)));
  Result<> done = co_await process.calls.set_xattr(path, attribute, mode).outcome();
  if (!done && mount::errno_of(done.error(), mount::Call::xattr) == expected) co_return;
  co_await std::move(done);
  if (expected != 0) scene_.found("posix", fmt::format("setting {} of {} must fail", attribute.name, path));
  xattrs[attribute.name] = attribute.value;
  if (mode == Mode::remove) xattrs.erase(attribute.name);
}

Task<> PrivateTree::use_file(MountProcess& process) {
  const std::string path = any_path('f');
  const bool is_new = !tree_.contains(path);
  const Ref inode = is_new ? std::make_shared<Inode>(S_IFREG | SystemCalls::kFileMode) : tree_.at(path);
  if (!S_ISREG(inode->mode)) co_return;
  process.note((is_new ? "create " : "open ") + path);
  if (is_new) {
    pending_.emplace(tree_).emplace(path, inode);
    tree_.at(path.substr(0, path.rfind('/')))->mtime.reset();
  }
  const OpenFile file = co_await process.calls.open(path, is_new ? Access::create_new : Access::create);
  if (pending_) tree_ = *std::exchange(pending_, std::nullopt);
  if (is_new && random_.chance(0.5)) {
    unsettle(*inode, 0);
    inode->all_or_nothing = true;
    inode->content = random_bytes(random_.between(1, kSurelyPacked));
    co_await file->write(0, inode->content);
    scene_.closing.tell();
  } else {
    for (std::uint64_t calls = random_.between(1, 8); calls > 0; --calls) {
      const std::uint64_t choice = random_.below(10);
      if (choice == 0) co_await change_names(process);
      if (choice == 1) co_await change_attributes(process, inode);
      if (choice == 2) co_await process.node.sleep(random_.jitter(1500ms));
      if (choice > 2) co_await change_content(process, *file, *inode);
      compare(path + " (open)", *inode, co_await file->status());
      const std::uint64_t offset = random_.below(inode->content.size() + 1), size = random_.between(1, 20'000);
      compare(fmt::format("{} (open) from {}", path, offset), co_await file->read(offset, size),
              std::string_view(inode->content).substr(offset, size));
    }
  }
  process.note("close " + path);
  co_await file->close();
  inode->settled = true;
  co_await check(process, path, true);
}

Task<> PrivateTree::change_content(MountProcess& process, Descriptor& file, Inode& inode) {
  const std::uint64_t choice = random_.below(100), end = inode.content.size();
  if (choice < 15) {
    process.note("sync");
    co_await file.sync();
    inode.settled = true;
    co_return;
  }
  const bool large = random_.chance(0.08) && end < (300 << 10);
  const std::uint64_t size = random_.between(1, large ? 300 << 10 : 6000);
  const std::uint64_t offset = random_.chance(0.5) ? end : random_.below(end + (large ? 300 << 10 : 5000));
  inode.mtime.reset();
  if (choice < 65) {
    process.note(fmt::format("write {} at {}", size, offset));
    const std::string bytes = random_bytes(size);
    unsettle(inode, offset);
    inode.content.resize(std::max(end, offset + size));
    inode.content.replace(offset, size, bytes);
    co_await file.write(offset, bytes);
  } else if (choice < 80) {
    const OpenFile appending = co_await file.reopen();
    unsettle(inode, end);
    for (std::uint64_t left = size; left > 0;) {
      const std::string bytes = random_bytes(std::min<std::uint64_t>(left, 50'000));
      process.note(fmt::format("append {} at {}", bytes.size(), inode.content.size()));
      left -= bytes.size();
      inode.content += bytes;
      co_await appending->append(bytes);
    }
    if (random_.chance(0.5)) co_await appending->close();
  } else {
    const bool allocates = choice >= 95;
    const std::uint64_t length = allocates ? offset + size : random_.chance(0.3) ? 0 : offset;
    process.note(fmt::format("{} to {}", allocates ? "allocate" : "truncate", length));
    unsettle(inode, length);
    inode.content.resize(allocates ? std::max(end, length) : length);
    co_await (allocates ? file.allocate(length) : file.truncate(length));
  }
}

void PrivateTree::unsettle(Inode& inode, std::size_t from) {
  inode.intact = std::min(from, inode.settled ? inode.content.size() : inode.intact);
  inode.settled = inode.all_or_nothing = false;
}

std::string PrivateTree::any_path(char kind) {
  std::string directory = existing_path();
  if (!S_ISDIR(tree_.at(directory)->mode)) directory.erase(directory.rfind('/'));
  if (std::ranges::count(directory, '/') > 2) directory = top_;
  return fmt::format("{}/{}{}", directory, kind, random_.below(kind == 'd' ? 2 : 4));
}

std::string PrivateTree::existing_path() {
  return std::next(tree_.begin(), static_cast<std::ptrdiff_t>(random_.below(tree_.size())))->first;
}

std::vector<std::string> PrivateTree::children(const std::string& directory) const {
  std::vector<std::string> paths;
  for (const auto& [path, inode] : tree_) {
    if (path.starts_with(directory) && path.rfind('/') == directory.size()) paths.push_back(path);
  }
  return paths;
}

std::string PrivateTree::random_bytes(std::size_t size) {
  std::string bytes(size + sizeof(std::uint64_t), 0);
  for (std::size_t done = 0; done < size; done += sizeof(std::uint64_t)) {
    const std::uint64_t word = random_.next();
    std::memcpy(&bytes[done], &word, sizeof word);
  }
  bytes.resize(size);
  return bytes;
}

}  // namespace gfs::sim::mounts
