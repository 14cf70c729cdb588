#include "client_cli/transfer/target/disk_tree.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <ranges>

#include "bus/messages/client/object.h"
#include "client_cli/transfer/local/local_attributes.h"
#include "client_cli/transfer/paths.h"

namespace gfs::transfer {

namespace {

constexpr std::size_t kDiskPage = 1000;
constexpr std::size_t kXattrBytesMax = 64 << 10;  // the kernel's limit for a value, and for the list of names

// Linux has no namespace "gfs.". A user's attribute that looks like a wrapped name is wrapped too, to keep them apart.
constexpr std::string_view kXattrWrapper = "user.mirror.";

bool needs_wrapper(std::string_view key) {
  while (key.starts_with(kXattrWrapper)) key.remove_prefix(kXattrWrapper.size());
  return key.starts_with(bus::kOwnXattrPrefix);
}

std::string name_in(const std::string& directory, const std::string& name) {
  return directory.empty() ? name : join(directory, name);
}

// A name that differs in case belongs to another directory of the source.
bool is_listed_directory(const std::string& path) {
  bool listed = false;
  const auto note = [&](std::string_view name) { listed = listed || name == base_name(path); };
  const Result<Node> there = local_node(path, false);
  return there && there->is_directory() && for_each_local_name(parent_of(path), note) && listed;
}

}  // namespace

void open_directory(const std::string& path) {
  struct stat found{};
  if (::geteuid() == 0 || ::stat(path.c_str(), &found) != 0 || (found.st_mode & S_IRWXU) == S_IRWXU) return;
  (void)::chmod(path.c_str(), found.st_mode | S_IRWXU);
}

Entry DiskTree::describe(std::string name, Node node, const std::string& /*path*/) const {
  node.name = std::move(name);
  return {std::move(node)};
}

Result<std::optional<Entry>> DiskTree::find(const std::string& name) const {
  const Result<std::string> at = path(name);
  Result<Node> node = at ? local_node(*at, name.empty()) : fail(at.error());
  if (!node && means_no_entry(node.error().code)) return std::nullopt;
  if (!node) return fail(std::move(node));
  return describe(name, *std::move(node), *at);
}

Result<DiskTree::Listing> DiskTree::start_listing(const std::string& directory, const std::string& after) const {
  auto unreadable = std::make_shared<std::vector<Page::Unreadable>>();
  const auto note = [unreadable, directory](const std::string& name, const Error& error) {
    if (error.code != Code::not_found && unreadable->size() < kDiskPage)
      unreadable->push_back({name_in(directory, name), error.message});
  };
  Result<Tree> tree =
      if_ok(path(directory), [&](const std::string& at) { return local_target(at, directory.empty(), stop_, note); });
  if (!tree) return fail(std::move(tree));
  TreeCursor& cursor = **tree;
  if (cursor.current() == nullptr || !cursor.current()->is_directory()) return fail(local_error(cursor.top(), ENOENT));
  Result<> moved = cursor.next();
  while (moved && cursor.current() != nullptr) {
    const std::string name = name_in(directory, cursor.current()->name);
    if (listed_before(after, name)) break;
    moved = is_at_or_below(after, name) ? cursor.next() : cursor.skip();
  }
  if (!moved) return fail(std::move(moved));
  return Listing{directory, after, std::move(*tree), std::move(unreadable)};
}

Result<Page> DiskTree::list(const std::string& directory, const std::string& after) {
  const bool continued =
      listing_ && listing_->directory == directory && !after.empty() && !listed_before(after, listing_->after);
  Result<Listing> listing = continued ? *std::exchange(listing_, std::nullopt) : start_listing(directory, after);
  if (!listing) return fail(std::move(listing));
  const auto is_new = [&](const Entry& entry) { return listed_before(after, entry.name); };
  listing->after = after;
  listing->ahead.erase(listing->ahead.begin(), std::ranges::find_if(listing->ahead, is_new));
  TreeCursor& cursor = *listing->cursor;
  while (listing->ahead.size() < kDiskPage && cursor.current() != nullptr) {
    Entry entry = describe(name_in(directory, cursor.current()->name), *cursor.current(),
                           join(cursor.top(), cursor.current()->name));
    const bool skipped = is_own(entry.name) && !is_own(directory);
    if (Result<> moved = skipped ? cursor.skip() : cursor.next(); !moved) return fail(std::move(moved));
    if (is_new(entry)) listing->ahead.push_back(std::move(entry));
  }
  Page page{{listing->ahead.begin(), listing->ahead.end()}, {}, std::exchange(*listing->unreadable, {})};
  if (cursor.current() != nullptr) {
    page.next = page.entries.back().name;
    listing_ = std::move(*listing);
  }
  return page;
}

Result<std::uint64_t> DiskTree::count_files(const std::string& directory) const {
  Result<Listing> listing = start_listing(directory, "");
  if (!listing) return fail(std::move(listing));
  std::uint64_t files = 0;
  for (TreeCursor& cursor = *listing->cursor; cursor.current() != nullptr;) {
    files += cursor.current()->is_directory() ? 0 : 1;
    if (Result<> moved = cursor.next(); !moved) return fail(std::move(moved));
  }
  return files;
}

Result<Xattrs> DiskTree::xattrs(const std::string& name) const {
  Result<std::string> at = path(name);
  if (!at) return fail(std::move(at));
  std::string keys(kXattrBytesMax, '\0'), value(kXattrBytesMax, '\0');
  const ssize_t listed = ::llistxattr(at->c_str(), keys.data(), keys.size());
  if (listed < 0 && errno != ENOTSUP) return fail(local_error(*at, errno));
  keys.resize(static_cast<std::size_t>(std::max<ssize_t>(listed, 0)));
  Xattrs found;
  for (const auto part : std::views::split(keys, '\0')) {
    const std::string key(part.begin(), part.end());
    if (!key.starts_with("user.")) continue;
    const ssize_t size = ::lgetxattr(at->c_str(), key.c_str(), value.data(), value.size());
    if (size < 0) return fail(local_error(*at, errno));
    found[needs_wrapper(key) ? key.substr(kXattrWrapper.size()) : key] =
        value.substr(0, static_cast<std::size_t>(size));
  }
  return found;
}

Result<> DiskTree::with_room(const std::string& name, std::uint64_t bytes,
                             const std::function<Result<>(const std::string&)>& change) {
  Result<std::string> at = path(name);
  if (!at) return fail(std::move(at));
  const Result<std::uint64_t> free = bytes == 0 ? 0 : make_room(bytes);
  if (!free || *free < bytes) return fail(free ? local_error(*at, ENOSPC) : free.error());
  while (true) {
    Result<> done = change(*at);
    if (done || done.error().code != Code::no_space || !purge_oldest()) return done;
  }
}

Result<std::shared_ptr<SparseFile>> DiskTree::open(const std::string& name, bool write) {
  std::shared_ptr<SparseFile> file;
  Result<> opened = with_room(name, 0, [&](const std::string& at) -> Result<> {
    // An unfinished copy may already have the read-only mode of its source.
    if (struct stat found{}; write && is_own(name) && ::lstat(at.c_str(), &found) == 0 && S_ISREG(found.st_mode))
      (void)::chmod(at.c_str(), found.st_mode | S_IWUSR);
    const int flags = (write ? O_RDWR | O_CREAT : O_RDONLY) | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK;
    const int number = ::open(at.c_str(), flags, 0666);
    if (number < 0) return fail(local_error(at, errno));
    if (distrusts_cache_) (void)::posix_fadvise(number, 0, 0, POSIX_FADV_DONTNEED);
    file = std::make_shared<SparseFile>(number, at);
    return {};
  });
  if (!opened) return fail(std::move(opened));
  return file;
}

Result<> DiskTree::write(const std::shared_ptr<SparseFile>& file, std::uint64_t offset, const Bytes& bytes) {
  return with_room("", bytes.size(), [&](const std::string&) { return file->write(offset, bytes.view()); });
}

Result<std::shared_ptr<NewLocalFile>> DiskTree::create(const NewFile::Settings& settings) const {
  Result<NewLocalFile> file = if_ok(path(settings.name), [&](const std::string& at) {
    return NewLocalFile::begin(at, {settings.replace, settings.through_link}, settings.attributes);
  });
  if (!file) return fail(std::move(file));
  file->expect(settings.size);
  if (const std::string order = std::to_string(settings.order); settings.order != 0)
    (void)::fsetxattr(file->descriptor(), kStoredOrderKey.c_str(), order.data(), order.size(), 0);
  return std::make_shared<NewLocalFile>(std::move(*file));
}

Result<> DiskTree::finish(const std::shared_ptr<NewLocalFile>& file) {
  Result<> ended = file->end();
  if (ended) arrivals_.add(std::move(*file));
  return ended;
}

Result<std::vector<Result<>>> DiskTree::store(const std::vector<Filesystem::SmallFile>& files, Clocks now) {
  std::vector<Result<>> results;
  results.reserve(files.size());
  for (const Filesystem::SmallFile& file : files) {
    NewFile::Settings settings{file.path, true, file.how.attributes};
    settings.order = file.how.attributes.written_ms;
    // The target's own files may use its last free space.
    results.push_back(with_room(file.path, is_own(file.path) ? 0 : file.bytes.size(), [&](const std::string&) {
      return if_ok(create(settings), [&](const std::shared_ptr<NewLocalFile>& local) {
        return if_ok(local->write(file.bytes.view()), [&] { return finish(local); });
      });
    }));
    if (results.back()) keep_replaced(file.path, {}, now);
  }
  for (const auto& [failed, error] : publish()) {
    for (std::size_t i = 0; i < files.size(); ++i) {
      if (path(files[i].path) == failed) results[i] = fail(error);
    }
  }
  return results;
}

Result<> DiskTree::make_directory(const Target::NewDirectory& directory) {
  return with_room(directory.name, 0, [&](const std::string& at) -> Result<> {
    Result<> made = checked(at, ::mkdir(at.c_str(), directory.is_private || is_own(directory.name) ? 0700 : 0777));
    return made || is_listed_directory(at) ? Result<>() : made;
  });
}

Result<> DiskTree::make_link(const Entry& link, bool replace) {
  return with_room(link.name, 0, [&](const std::string& at) -> Result<> {
    const std::string written = replace ? temporary_beside(at) : at;
    if (::symlink(link.target.c_str(), written.c_str()) != 0) return fail(local_error(at, errno));
    Result<> made = from_errno(at, transfer::set_attributes(written, true, link.attributes));
    if (made && replace) made = checked(at, ::rename(written.c_str(), at.c_str()));
    if (!made && replace) ::unlink(written.c_str());
    return made;
  });
}

Result<> DiskTree::set_attributes(const Entry& entry) {
  return if_ok(path(entry.name), [&](const std::string& at) {
    return from_errno(at, transfer::set_attributes(at, entry.type == FileType::link, entry.attributes));
  });
}

Result<> DiskTree::set_xattr(const std::string& name, const std::string& key, const std::optional<std::string>& value) {
  Result<std::string> at = path(name);
  if (!at) return fail(std::move(at));
  struct stat found{};
  if (::lstat(at->c_str(), &found) != 0) return fail(local_error(*at, errno));
  const bool read_only = S_ISREG(found.st_mode) && (found.st_mode & S_IWUSR) == 0;
  if (read_only) (void)::chmod(at->c_str(), found.st_mode | S_IWUSR);
  const std::string stored = needs_wrapper(key) ? std::string(kXattrWrapper) + key : key;
  const int result = value ? ::lsetxattr(at->c_str(), stored.c_str(), value->data(), value->size(), 0)
                           : ::lremovexattr(at->c_str(), stored.c_str());
  const int number = result == 0 ? 0 : errno;
  if (read_only) (void)::chmod(at->c_str(), found.st_mode);
  // ext4 reports a value that does not fit into one block as ENOSPC.
  if (number == ENOTSUP || number == E2BIG || number == ERANGE ||
      (number == ENOSPC && make_room(kXattrBytesMax).value_or(0) >= kXattrBytesMax))
    return fail(Code::refused, "the file system of {} cannot store the attribute {}", *at, key);
  return from_errno(*at, number);
}

Result<> DiskTree::rename(const std::string& from, const std::string& to) {
  Result<std::string> old_path = path(from);
  if (!old_path) return fail(std::move(old_path));
  struct stat found{};
  if (::lstat(old_path->c_str(), &found) == 0 && S_ISDIR(found.st_mode)) listing_.reset();
  return with_room(to, 0, [&](const std::string& at) { return checked(at, rename_to_new(*old_path, at)); });
}

Result<> DiskTree::replace(const std::string& from, const std::string& to, Replacement how, Clocks now) {
  Result<std::string> old_path = path(from);
  if (!old_path) return fail(std::move(old_path));
  if (Result<> marked = set_incomplete(from, how.incomplete); !marked) return marked;
  keep_replaced(to, how, now);
  return with_room(to, 0, [&](const std::string& at) { return checked(at, ::rename(old_path->c_str(), at.c_str())); });
}

Result<> DiskTree::retire(const std::string& name, Replacement how, Clocks now) {
  keep_replaced(name, how, now);
  return discard(name);
}

Result<std::uint64_t> DiskTree::clone(const std::string& from, const std::string& to) {
  Result<std::shared_ptr<SparseFile>> original = open(from, false);
  if (!original) return fail(std::move(original));
  Result<std::shared_ptr<SparseFile>> copy = open(to, true);
  if (!copy) return fail(std::move(copy));
  if ((*original)->share_with(**copy) || take_similar(from, to)) return 0;
  Result<std::uint64_t> written;
  const auto copy_all = [&](const std::string&) {
    return (written = (*original)->copy_to(**copy)) ? Result<>() : fail(written.error());
  };
  return if_ok(with_room(to, 0, copy_all), [&] { return written; });
}

Result<> DiskTree::link(const std::string& from, const std::string& to) {
  Result<std::string> old_path = path(from);
  if (!old_path) return fail(std::move(old_path));
  return with_room(to, 0, [&](const std::string& at) { return link_or_copy(*old_path, at); });
}

Result<> DiskTree::discard(const std::string& name) const {
  Result<std::string> at = path(name);
  if (!at) return at.error().code == Code::not_found ? Result<>() : fail(std::move(at));
  Result<Tree> tree = local_target(*at, false);
  Result<> walked = tree ? Result<>() : fail(tree.error());
  for (; walked && (*tree)->current() != nullptr; walked = (*tree)->next()) {
    if ((*tree)->current()->is_directory()) open_directory(join(*at, (*tree)->current()->name));
  }
  std::error_code error;
  std::filesystem::remove_all(*at, error);
  return from_errno(*at, error.value());
}

}  // namespace gfs::transfer
