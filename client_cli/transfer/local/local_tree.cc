#include "client_cli/transfer/local/local_tree.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <memory>
#include <optional>
#include <vector>

#include "client_cli/transfer/local/local_attributes.h"
#include "client_cli/transfer/paths.h"

namespace gfs::transfer {

using bus::FileType;

namespace {

std::string_view special_kind(mode_t mode) {
  if (S_ISFIFO(mode)) return "a fifo";
  if (S_ISSOCK(mode)) return "a socket";
  return "a device";
}

// The sorted names of a directory. A large directory is read several times, each time for the next kWindow names.
class SortedNames {
 public:
  explicit SortedNames(std::string directory) : directory_(std::move(directory)) {}

  // Returns an empty name at the end.
  Result<std::string> next() {
    if (at_ == names_.size() && more_) {
      if (Result<> read = read_window(); !read) return fail(std::move(read));
    }
    return at_ < names_.size() ? names_[at_++] : std::string();
  }

 private:
  static constexpr std::size_t kWindow = 1 << 16;

  Result<> read_window() {
    const std::string after = names_.empty() ? std::string() : names_.back();
    std::string limit;  // larger names belong to a later window
    names_.clear();
    at_ = 0;
    more_ = false;
    Result<> read = for_each_local_name(directory_, [&](std::string_view name) {
      if (name <= after || (more_ && name > limit)) return;
      names_.emplace_back(name);
      if (names_.size() < 2 * kWindow) return;
      std::ranges::nth_element(names_, names_.begin() + kWindow - 1);
      names_.resize(kWindow);
      limit = names_.back();
      more_ = true;
    });
    std::ranges::sort(names_);
    return read;
  }

  std::string directory_;
  std::vector<std::string> names_;
  std::size_t at_ = 0;
  bool more_ = true;
};

class LocalCursor : public TreeCursor {
 public:
  LocalCursor(std::string top, std::optional<Node> node, UnreadableEntry unreadable, Stop stop)
      : TreeCursor(std::move(top)),
        current_(std::move(node)),
        unreadable_(std::move(unreadable)),
        stop_(std::move(stop)) {}

  const Node* current() const override { return current_ ? &*current_ : nullptr; }

  Result<> next() override {
    if (current_ && current_->is_directory())
      open_.push_back({current_->name, SortedNames(join(top(), current_->name))});
    return skip();
  }

  Result<> skip() override {
    current_.reset();
    while (!current_ && !open_.empty()) {
      if (stop_ && stop_()) return fail(Code::cancelled, "interrupted");
      Directory& directory = open_.back();
      const Result<std::string> leaf = directory.names.next();
      if (!leaf) unreadable_(directory.name, leaf.error());
      if (!leaf || leaf->empty()) {
        open_.pop_back();
      } else {
        read(directory.name.empty() ? *leaf : join(directory.name, *leaf));
      }
    }
    return {};
  }

 private:
  struct Directory {
    std::string name;
    SortedNames names;
  };

  void read(std::string name) {
    Result<Node> node = local_node(join(top(), name), false);
    if (!node) return unreadable_(name, node.error());
    node->name = std::move(name);
    current_ = std::move(*node);
  }

  std::optional<Node> current_;
  const UnreadableEntry unreadable_;
  const Stop stop_;
  std::vector<Directory> open_;  // the directories above the current entry
};

}  // namespace

Error local_error(const std::string& path, int number) {
  const Code code = number == ENOENT                       ? Code::not_found
                    : number == EEXIST                     ? Code::already_exists
                    : number == ENOTDIR                    ? Code::not_a_directory
                    : number == EISDIR                     ? Code::is_a_directory
                    : number == EACCES || number == EPERM  ? Code::not_allowed
                    : number == EROFS                      ? Code::read_only
                    : number == ENOSPC || number == EDQUOT ? Code::no_space
                                                           : Code::io_error;
  return {code, fmt::format("{}: {}", path, std::strerror(number)), {system_reason(number)}};
}

Result<> from_errno(const std::string& path, int number) {
  return number == 0 ? Result<>() : fail(local_error(path, number));
}

Error on_this_machine(Error error) {
  if (error.why.empty()) error.why.push_back({std::string(kThisMachine), name_of(error.code)});
  return error;
}

Result<Node> local_node(const std::string& path, bool follow) {
  struct stat found{};
  if ((follow ? ::stat(path.c_str(), &found) : ::lstat(path.c_str(), &found)) != 0) {
    return fail(local_error(path, errno));
  }
  Node node;
  node.attributes = attributes_of(found);
  if (S_ISDIR(found.st_mode)) {
    node.type = FileType::directory;
  } else if (S_ISLNK(found.st_mode)) {
    node.type = FileType::link;
    char target[PATH_MAX];
    const ssize_t size = ::readlink(path.c_str(), target, sizeof target);
    if (size < 0) return fail(local_error(path, errno));
    node.target.assign(target, static_cast<std::size_t>(size));
  } else if (S_ISREG(found.st_mode)) {
    node.size = static_cast<std::uint64_t>(found.st_size);
  } else {
    node.special = special_kind(found.st_mode);
  }
  return node;
}

Result<Tree> local_tree(const std::string& top, std::function<void(const Error&)> unreadable, Stop stop) {
  Result<Node> node = local_node(top, true);
  if (!node) return fail(std::move(node));
  if (node->is_directory() && ::faccessat(AT_FDCWD, top.c_str(), R_OK, AT_EACCESS) != 0)
    return fail(local_error(top, errno));
  auto report = [unreadable = std::move(unreadable)](const std::string& /*name*/, const Error& error) {
    unreadable(error);
  };
  return std::make_unique<LocalCursor>(top, std::move(*node), std::move(report), std::move(stop));
}

Result<Tree> local_target(const std::string& top, bool follow, Stop stop, UnreadableEntry unreadable) {
  Result<Node> node = local_node(top, follow);
  if (!node && node.error().code != Code::not_found) return fail(std::move(node));
  return std::make_unique<LocalCursor>(top, node ? std::optional(std::move(*node)) : std::nullopt,
                                       std::move(unreadable), std::move(stop));
}

Result<> for_each_local_name(const std::string& directory, const std::function<void(std::string_view)>& visit) {
  const std::unique_ptr<DIR, int (*)(DIR*)> stream(::opendir(directory.c_str()), ::closedir);
  if (!stream) return fail(local_error(directory, errno));
  while (true) {
    errno = 0;
    const dirent* entry = ::readdir(stream.get());
    if (entry == nullptr) return from_errno(directory, errno);
    const std::string_view name = entry->d_name;
    if (name != "." && name != "..") visit(name);
  }
}

std::string absolute_path(const std::string& path) {
  std::error_code ignored;
  std::string absolute = std::filesystem::absolute(path, ignored).lexically_normal();
  if (absolute.size() > 1 && absolute.ends_with('/')) absolute.pop_back();
  return absolute;
}

std::string local_base_name(const std::string& path) {
  std::string name(base_name(path));
  if (name != "." && name != ".." && !name.empty()) return name;
  std::unique_ptr<char, void (*)(void*)> real(::realpath(path.c_str(), nullptr), std::free);
  return real ? std::string(base_name(real.get())) : name;
}

}  // namespace gfs::transfer
