#include "client_cli/client/mirror/disk_tree.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "base/encoding/hash64.h"
#include "client_cli/client/transfer/comparison.h"
#include "client_cli/client/transfer/local/local_attributes.h"
#include "client_cli/client/transfer/local/local_files.h"
#include "client_cli/client/transfer/paths.h"

namespace gfs::mirror {

namespace {

using transfer::join;
using transfer::local_error;

constexpr std::size_t kDiskPage = 1000;
constexpr Duration kDiskTrashTime = 72h;

Result<> checked(const std::string& path, int result) {
  if (result == 0) return {};
  return fail(local_error(path, errno));
}

// Calls `next` with the value of a result, or passes its error on.
template <class T, class Next>
auto if_ok(Result<T> result, Next next) {
  if constexpr (std::is_void_v<T>) {
    return result ? next() : fail(std::move(result));
  } else {
    return result ? next(*result) : fail(std::move(result));
  }
}

std::string name_in(const std::string& directory, const std::string& name) {
  return directory.empty() ? name : join(directory, name);
}

Result<> remove_recursively(const std::string& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  if (error) return fail(local_error(path, error.value()));
  return {};
}

}  // namespace

Descriptor::~Descriptor() { ::close(number_); }

Result<std::uint64_t> Descriptor::size() const {
  struct stat found{};
  if (::fstat(number_, &found) != 0) return fail(local_error(path_, errno));
  if (!S_ISREG(found.st_mode)) return fail(Code::conflict, "{} is not a regular file", path_);
  return static_cast<std::uint64_t>(found.st_size);
}

Result<Bytes> Descriptor::read(std::uint64_t offset, std::uint64_t size) const {
  std::string bytes(size, '\0');
  std::size_t have = 0;
  while (have < size) {
    const ssize_t got = ::pread(number_, bytes.data() + have, size - have, static_cast<off_t>(offset + have));
    if (got < 0) return fail(local_error(path_, errno));
    if (got == 0) break;
    have += static_cast<std::size_t>(got);
  }
  bytes.resize(have);
  return Bytes::of(std::move(bytes));
}

Result<std::vector<std::uint64_t>> Descriptor::hashes(std::uint64_t offset, std::uint64_t size) const {
  std::vector<std::uint64_t> all;
  for (std::uint64_t at = 0; at < size; at += Content::kBlock) {
    Result<Bytes> block = read(offset + at, std::min(Content::kBlock, size - at));
    if (!block) return fail(std::move(block));
    all.push_back(hash64(block->data(), block->size()));
  }
  return all;
}

Result<> Descriptor::write(std::uint64_t offset, std::string_view bytes) const {
  while (!bytes.empty()) {
    const ssize_t written = ::pwrite(number_, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (written < 0) return fail(local_error(path_, errno));
    bytes.remove_prefix(static_cast<std::size_t>(written));
    offset += static_cast<std::uint64_t>(written);
  }
  return {};
}

Result<> Descriptor::resize(std::uint64_t size) const {
  return checked(path_, ::ftruncate(number_, static_cast<off_t>(size)));
}

Result<> Descriptor::sync() const { return checked(path_, ::fsync(number_)); }

Result<> Descriptor::sync_file_system() const { return checked(path_, ::syncfs(number_)); }

Result<> Descriptor::copy_to(const Descriptor& other) const {
  while (true) {
    const ssize_t copied = ::copy_file_range(number_, nullptr, other.number_, nullptr, 1 << 30, 0);
    if (copied <= 0) return checked(path_, static_cast<int>(copied));
  }
}

Result<std::string> DiskTree::path(const std::string& name) const {
  if (!name.empty() && !transfer::stays_below(name)) return fail(Code::malformed, "a name leads out of {}", top_);
  for (std::size_t slash = name.find('/'); slash != std::string::npos; slash = name.find('/', slash + 1)) {
    const std::string above = join(top_, name.substr(0, slash));
    struct stat found{};
    if (::lstat(above.c_str(), &found) != 0) return fail(local_error(above, errno));
    if (!S_ISDIR(found.st_mode)) return fail(local_error(above, ENOTDIR));
  }
  return join(top_, name);
}

Result<std::optional<Entry>> DiskTree::find(const std::string& name) const {
  Result<transfer::Node> node =
      if_ok(path(name), [&](const std::string& at) { return transfer::local_node(at, name.empty()); });
  if (!node && (node.error().code == Code::not_found || node.error().code == Code::not_a_directory))
    return std::nullopt;
  if (!node) return fail(std::move(node));
  node->name = name;
  return Entry{std::move(*node)};
}

Result<DiskTree::Listing> DiskTree::start_listing(const std::string& directory, const std::string& after) const {
  Result<transfer::Tree> tree =
      if_ok(path(directory), [&](const std::string& at) { return transfer::local_target(at, directory.empty()); });
  if (!tree) return fail(std::move(tree));
  transfer::TreeCursor& cursor = **tree;
  if (cursor.current() == nullptr || !cursor.current()->is_directory()) return fail(local_error(cursor.top(), ENOENT));
  Result<> moved = cursor.next();
  while (moved && cursor.current() != nullptr) {
    const std::string name = name_in(directory, cursor.current()->name);
    if (transfer::listed_before(after, name)) break;
    moved = is_at_or_below(after, name) ? cursor.next() : cursor.skip();
  }
  if (!moved) return fail(std::move(moved));
  return Listing{directory, after, std::move(*tree)};
}

Result<Page> DiskTree::list(const std::string& directory, const std::string& after) {
  const bool continued = listing_ && listing_->directory == directory && !after.empty() &&
                         !transfer::listed_before(after, listing_->after);
  Result<Listing> listing = continued ? *std::exchange(listing_, std::nullopt) : start_listing(directory, after);
  if (!listing) return fail(std::move(listing));
  const auto is_new = [&](const Entry& entry) { return transfer::listed_before(after, entry.name); };
  listing->after = after;
  listing->ahead.erase(listing->ahead.begin(), std::ranges::find_if(listing->ahead, is_new));
  transfer::TreeCursor& cursor = *listing->cursor;
  while (listing->ahead.size() < kDiskPage && cursor.current() != nullptr) {
    Entry entry{*cursor.current()};
    entry.name = name_in(directory, entry.name);
    if (Result<> moved = is_reserved(entry.name) ? cursor.skip() : cursor.next(); !moved) return fail(std::move(moved));
    if (is_new(entry)) listing->ahead.push_back(std::move(entry));
  }
  Page page{{listing->ahead.begin(), listing->ahead.end()}, {}};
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
  for (transfer::TreeCursor& cursor = *listing->cursor; cursor.current() != nullptr;) {
    files += cursor.current()->is_directory() ? 0 : 1;
    if (Result<> moved = cursor.next(); !moved) return fail(std::move(moved));
  }
  return files;
}

// On a file system that ignores case, removing "a" after a rename to "A" would remove the only copy.
Result<> DiskTree::prepare() const {
  if (::mkdir(top_.c_str(), 0777) != 0 && errno != EEXIST) return fail(local_error(top_, errno));
  if (Result<> made = make_directory(kPartsName); !made) return made;
  const bool ignores_case = ::access(join(top_, ".GFS-MIRROR.PARTS").c_str(), F_OK) == 0;
  (void)::rmdir(join(top_, kPartsName).c_str());  // fails if it holds incomplete copies
  if (!ignores_case) return {};
  return fail(Code::invalid_argument,
              "the file system of {} ignores case in names; use a file system such as ext4, or `get -r --update`",
              top_);
}

Result<std::shared_ptr<Descriptor>> DiskTree::open(const std::string& name, bool write) const {
  Result<std::string> at = path(name);
  if (!at) return fail(std::move(at));
  // An incomplete copy may already have the read-only mode of its source.
  if (struct stat found{}; write && is_reserved(name) && ::lstat(at->c_str(), &found) == 0 && S_ISREG(found.st_mode))
    (void)::chmod(at->c_str(), found.st_mode | S_IWUSR);
  const int flags = (write ? O_RDWR | O_CREAT : O_RDONLY) | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK;
  const int number = ::open(at->c_str(), flags, 0666);
  if (number < 0) return fail(local_error(*at, errno));
  return std::make_shared<Descriptor>(number, std::move(*at));
}

std::vector<Result<>> DiskTree::store(const std::vector<Filesystem::SmallFile>& files) const {
  transfer::LocalArrivals arrivals;
  const auto write = [&](const Filesystem::SmallFile& file) -> Result<> {
    Result<transfer::LocalTarget> local = if_ok(path(file.path), [&](const std::string& at) {
      return transfer::LocalTarget::begin(at, {.replace = true}, file.how.attributes);
    });
    if (!local) return fail(std::move(local));
    Result<> written = if_ok(local->write(file.bytes.view()), [&] { return local->end(); });
    if (written) arrivals.add(std::move(*local));
    return written;
  };
  std::vector<Result<>> results;
  results.reserve(files.size());
  for (const Filesystem::SmallFile& file : files) results.push_back(write(file));
  for (const auto& [failed, error] : arrivals.appear()) {
    for (std::size_t i = 0; i < files.size(); ++i) {
      if (join(top_, files[i].path) == failed) results[i] = fail(error);
    }
  }
  return results;
}

Result<> DiskTree::make_directory(const std::string& name) const {
  const Result<std::optional<Entry>> there = find(name);
  if (there && *there && (*there)->is_directory()) return {};
  const mode_t mode = is_reserved(name) ? 0700 : 0777;
  return if_ok(path(name), [&](const std::string& at) { return checked(at, ::mkdir(at.c_str(), mode)); });
}

Result<> DiskTree::make_link(const Entry& link) const {
  Result<std::string> at = path(link.name);
  if (!at) return fail(std::move(at));
  const std::string hidden = transfer::temporary_beside(*at);
  if (::symlink(link.target.c_str(), hidden.c_str()) != 0) return fail(local_error(*at, errno));
  const int number = transfer::set_attributes(hidden, true, link.attributes);
  Result<> made = number == 0 ? checked(*at, ::rename(hidden.c_str(), at->c_str())) : fail(local_error(*at, number));
  if (!made) ::unlink(hidden.c_str());
  return made;
}

Result<> DiskTree::set_attributes(const Entry& entry) const {
  Result<std::optional<Entry>> there = find(entry.name);
  if (!there) return fail(std::move(there));
  const std::string at = join(top_, entry.name);
  const int number = *there ? transfer::set_attributes(at, (*there)->type == FileType::link, entry.attributes) : ENOENT;
  if (number != 0) return fail(local_error(at, number));
  return {};
}

Result<> DiskTree::rename(const std::string& from, const std::string& to) {
  Result<std::string> old_path = path(from);
  if (!old_path) return fail(std::move(old_path));
  Result<std::string> new_path = path(to);
  if (!new_path) return fail(std::move(new_path));
  struct stat found{};
  if (::lstat(old_path->c_str(), &found) == 0 && S_ISDIR(found.st_mode)) listing_.reset();
  return checked(*new_path, ::rename(old_path->c_str(), new_path->c_str()));
}

Result<> DiskTree::clone(const std::string& from, const std::string& to) const {
  Result<std::shared_ptr<Descriptor>> original = open(from, false);
  if (!original) return fail(std::move(original));
  return if_ok(open(to, true), [&](const std::shared_ptr<Descriptor>& copy) { return (*original)->copy_to(*copy); });
}

// The entry keeps its name, below a directory that is named after the time of the removal.
Result<> DiskTree::remove(const std::string& name, WallMs now) {
  Result<std::optional<Entry>> there = find(name);
  if (!there) return fail(std::move(there));
  if (!*there) return {};
  for (WallMs time = now;; time += 1000) {
    const std::string kept = fmt::format("{}/{}/{}", kTrashName, time / 1000, name);
    Result<> made;
    for (std::size_t slash = kept.find('/'); made && slash != std::string::npos; slash = kept.find('/', slash + 1))
      made = make_directory(kept.substr(0, slash));
    const bool taken = made ? find(kept).value_or(std::nullopt).has_value() : made.error().code == Code::already_exists;
    if (!taken || time > now + 60'000) return if_ok(made, [&] { return rename(name, kept); });
  }
}

Result<> DiskTree::discard(const std::string& name) const {
  Result<std::string> at = path(name);
  if (!at && at.error().code == Code::not_found) return {};
  return if_ok(at, remove_recursively);
}

Result<> DiskTree::sync(WallMs now) const {
  const std::string trash = join(top_, kTrashName);
  (void)transfer::for_each_local_name(trash, [&](std::string_view name) {
    const WallMs removed = std::strtoll(std::string(name).c_str(), nullptr, 10);
    if (removed > 0 && removed < (now - to_ms(kDiskTrashTime)) / 1000) (void)discard(join(kTrashName, name));
  });
  (void)::rmdir(trash.c_str());  // fails unless it is empty
  const int number = ::open(top_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (number < 0) return fail(local_error(top_, errno));
  return Descriptor(number, top_).sync_file_system();
}

}  // namespace gfs::mirror
