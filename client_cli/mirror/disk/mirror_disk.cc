#include "client_cli/mirror/disk/mirror_disk.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>

#include "base/disk/mount_points.h"
#include "client_cli/transfer/local/local_attributes.h"
#include "client_cli/transfer/paths.h"

namespace gfs::mirror {

namespace {

using transfer::join;
using transfer::local_error;

constexpr std::uint64_t kMarkerReserve = 256 << 10;  // bytes that no copy may use
constexpr std::uint64_t kFreeShare = 20;             // the trash leaves one part in so many of the disk free
constexpr Duration kExpireEvery = 1min;
constexpr WallMs kFatEpoch = 315'619'200'000, kFatTick = 2000;  // the former is in 1980

std::string mark_of(const std::string& path) {
  return join(transfer::parent_of(path), kMarkPrefix) += transfer::base_name(part_name(transfer::base_name(path)));
}

Result<> create_mark(const std::string& mark) {
  const int number = ::creat(mark.c_str(), 0600);
  return transfer::checked(mark, number < 0 ? number : ::close(number));
}

bool ignores_chmod(const std::string& path) {
  struct stat before{}, after{};
  if (::lstat(path.c_str(), &before) != 0 || S_ISLNK(before.st_mode)) return false;
  if (::chmod(path.c_str(), before.st_mode | S_ISVTX) != 0) return false;
  const bool ignored = ::lstat(path.c_str(), &after) == 0 && (after.st_mode & S_ISVTX) == 0;
  (void)::chmod(path.c_str(), before.st_mode & ~S_ISVTX);
  return ignored;
}

}  // namespace

// A disk that was pulled and mounted again has the same inodes, but not its unsynced changes.
std::optional<MirrorDisk::DirectoryId> MirrorDisk::id_of_top() const {
  constexpr unsigned kUniqueMountId = 0x4000;  // STATX_MNT_ID_UNIQUE
  struct statx found{};
  if (::statx(AT_FDCWD, top_.c_str(), 0, STATX_INO | STATX_MNT_ID | kUniqueMountId, &found) != 0) return std::nullopt;
  has_unique_mount_id_ = (found.stx_mask & kUniqueMountId) != 0;
  return DirectoryId{std::uint64_t{found.stx_dev_major} << 32 | found.stx_dev_minor, found.stx_ino, found.stx_mnt_id};
}

Result<Target::Identity> MirrorDisk::identify() {
  if (const auto before = std::exchange(identified_, id_of_top()); before != identified_) {
    pinned_mount_.reset();
    const std::string marker = join(top_, kMarkerName);
    ignores_chmod_ = ::access(mark_of(marker).c_str(), F_OK) == 0 || ignores_chmod(marker);
  }
  struct statfs found{};
  spellings_.forget();
  ignores_case_ = ignores_case_ || (::access(join(top_, ".GFS-MIRROR").c_str(), F_OK) == 0 &&
                                    spellings_.is_spelled_as(join(top_, ".GFS-MIRROR")) == false);
  const bool known = ::statfs((identified_ ? top_ : transfer::parent_of(top_)).c_str(), &found) == 0;
  return Target::Identity{
      .path = top_, .may_be_mount = known && found.f_type == FUSE_SUPER_MAGIC, .lacks_modes = lacks_modes()};
}

Result<std::string> MirrorDisk::path(const std::string& name) const {
  if (!name.empty() && !transfer::stays_below(name)) return fail(Code::malformed, "a name leads out of {}", top_);
  if (id_of_top() != identified_)
    return fail(Code::conflict, "{} is no longer the same directory; its disk may have been removed", top_);
  if (!has_unique_mount_id_ && !pinned_mount_ && !name.empty() && !is_reserved(name)) {
    if (const int number = ::open(top_.c_str(), O_PATH | O_CLOEXEC); number >= 0) pinned_mount_.emplace(number, top_);
  }
  for (std::size_t slash = name.find('/'); slash != std::string::npos; slash = name.find('/', slash + 1)) {
    const std::string above = join(top_, name.substr(0, slash));
    struct stat found{};
    if (::lstat(above.c_str(), &found) != 0) return fail(local_error(above, errno));
    if (!S_ISDIR(found.st_mode)) return fail(local_error(above, ENOTDIR));
  }
  for (std::string at = name; ignores_case_ && !at.empty(); at = parent_name(at)) {
    Result<bool> exact = spellings_.is_spelled_as(join(top_, at));
    if (!exact) return fail(std::move(exact));
    if (!*exact) return fail(Code::not_found, "the target ignores case, and has {} in another spelling", at);
  }
  if (!name.empty()) used_directories_.insert(parent_name(name));
  return join(top_, name);
}

Entry MirrorDisk::describe(std::string name, transfer::Node node, const std::string& path) const {
  Entry entry = DiskTree::describe(std::move(name), std::move(node), path);
  ssize_t keys = entry.type == FileType::link ? 0 : ::llistxattr(path.c_str(), nullptr, 0);
  if (keys > 0) entry.written_ms = transfer::stored_order(path);
  if (entry.written_ms != 0) keys -= std::ssize(transfer::kStoredOrderKey) + 1;
  entry.has_xattrs = keys > 0;
  entry.incomplete = entry.is_plain_file() && (entry.attributes.mode & S_ISVTX) != 0;
  if (entry.incomplete) entry.attributes.mode &= ~std::int64_t{S_ISVTX};
  if (lacks_modes()) {
    entry.incomplete = entry.is_plain_file() &&
                       (transfer::is_below(entry.name, kOpenName) || ::access(mark_of(path).c_str(), F_OK) == 0);
    if (ignores_case_) entry.rounding_ms = kFatTick - 1;
    entry.attributes = {.mtime_ms = entry.attributes.mtime_ms};
  }
  if (struct stat found{}; entry.name == kPartsName && ::lstat(path.c_str(), &found) == 0) entry.inode = {found.st_ino};
  return entry;
}

Result<> MirrorDisk::prepare() {
  if (Result<> mounted = check_mounted(top_); !mounted) return mounted;
  if (::mkdir(top_.c_str(), 0777) != 0 && errno != EEXIST) return fail(local_error(top_, errno));
  if (!identified_) identified_ = id_of_top();
  if (Result<> made = make_directory({kPartsName}); !made) return made;
  ignores_case_ = ::access(join(top_, ".GFS-MIRROR.PARTS").c_str(), F_OK) == 0;
  ignores_chmod_ = ignores_chmod(join(top_, kPartsName));
  const std::array<timespec, 2> times{{{0, UTIME_NOW}, {kFatEpoch / 1000, 0}}};
  const bool is_foreign = ::utimensat(AT_FDCWD, join(top_, kPartsName).c_str(), times.data(), 0) != 0 && errno == EPERM;
  (void)::rmdir(join(top_, kPartsName).c_str());  // fails if it holds unfinished copies
  if (is_foreign)
    return fail(Code::refused, "this user cannot set times in {}; mount the disk with the option uid={}", top_,
                ::geteuid());
  return {};
}

Result<> MirrorDisk::rename(const std::string& from, const std::string& to) {
  renamed_.insert(to);
  if (!lacks_modes()) return DiskTree::rename(from, to);
  const std::string aside = ignores_case_ && transfer::folded(from) == transfer::folded(to)
                                ? std::string(transfer::base_name(transfer::temporary_beside(to)))
                                : to;
  Result<> moved = DiskTree::rename(from, aside);
  // path() would still find the old spelling in the kernel's cache.
  if (moved && aside != to) moved = transfer::checked(to, transfer::rename_to_new(join(top_, aside), join(top_, to)));
  if (moved) (void)set_incomplete(from, false);
  spellings_.forget();
  return moved;
}

Result<> MirrorDisk::replace(const std::string& from, const std::string& to, transfer::Replacement how, Clocks now) {
  renamed_.insert(to);
  const bool changes_case = ignores_case_ && transfer::folded(from) == transfer::folded(to);
  Result<> done = lacks_modes() && how.incomplete && !changes_case ? set_incomplete(to, true) : Result<>();
  if (done) done = changes_case ? rename(from, to) : DiskTree::replace(from, to, how, now);
  if (done && lacks_modes()) done = set_incomplete(from, false);
  return done && lacks_modes() ? set_incomplete(to, how.incomplete) : done;
}

// The owner keeps the permissions that the mirror needs for later changes.
bus::Attributes MirrorDisk::storable(const Entry& entry) const {
  if (ignores_case_) return {.mtime_ms = std::max(entry.attributes.mtime_ms, kFatEpoch) / kFatTick * kFatTick};
  if (ignores_chmod_) return {.mtime_ms = entry.attributes.mtime_ms};
  bus::Attributes attributes = transfer::attributes_here(entry.attributes, entry.type);
  if (entry.is_plain_file() && !entry.log) attributes.written_ms = entry.written_ms;
  if (entry.type == FileType::link) attributes.mode = bus::Attributes::kKeep;
  if (attributes.mode == bus::Attributes::kKeep) return attributes;
  attributes.mode |= entry.is_directory() ? S_IRWXU : S_IRUSR;
  if (entry.log || entry.incomplete) attributes.mode |= S_IWUSR;
  if (!entry.is_directory()) attributes.mode &= ~std::int64_t{S_ISVTX};
  return attributes;
}

Result<transfer::Xattrs> MirrorDisk::xattrs(const std::string& name) const {
  Result<transfer::Xattrs> all = DiskTree::xattrs(name);
  if (all) all->erase(kOrderKey);
  return all;
}

Result<std::vector<Result<>>> MirrorDisk::store(const std::vector<Filesystem::SmallFile>& files, Clocks now) {
  std::set<std::string> names;
  const auto collides = [&names](const auto& file) { return !names.insert(transfer::folded(file.path)).second; };
  if (!ignores_case_ || std::ranges::none_of(files, collides)) return DiskTree::store(files, now);
  std::vector<Result<>> results(files.size());
  std::ranges::transform(files, results.begin(),
                         [&](const auto& file) { return DiskTree::store({file}, now)->front(); });
  return results;
}

Result<> MirrorDisk::set_attributes(const Entry& entry) {
  Result<std::optional<Entry>> there = find(entry.name);
  if (!there) return fail(std::move(there));
  if (!*there) return fail(local_error(join(top_, entry.name), ENOENT));
  Entry wanted = **there;
  // If this fails, the mtime serves as the order.
  if (const WallMs order = entry.attributes.written_ms; wanted.is_plain_file() && wanted.written_ms != order)
    (void)set_xattr(entry.name, kOrderKey, order != 0 ? std::optional(std::to_string(order)) : std::nullopt);
  wanted.attributes = entry.attributes;
  if (wanted.incomplete && wanted.attributes.mode != bus::Attributes::kKeep) wanted.attributes.mode |= S_ISVTX;
  return DiskTree::set_attributes(wanted);
}

Result<> MirrorDisk::set_incomplete(const std::string& name, bool incomplete) {
  if (lacks_modes()) {
    const std::string mark = mark_of(join(top_, name));
    if (!incomplete || is_reserved(name))
      return ::unlink(mark.c_str()) == 0 || errno == ENOENT ? Result<>() : fail(local_error(mark, errno));
    return create_mark(mark);
  }
  Result<std::optional<Entry>> there = find(name);
  if (!there) return fail(std::move(there));
  if (!*there || !(*there)->is_plain_file() || (*there)->incomplete == incomplete) return {};
  Entry marked = **there;
  marked.attributes = {.mode = marked.attributes.mode | (incomplete ? S_ISVTX : 0)};
  return DiskTree::set_attributes(marked);
}

// The old version is not worth the failure of the new one.
void MirrorDisk::keep_replaced(const std::string& name, transfer::Replacement how, Clocks now) {
  const std::optional<Entry> old = find(name).value_or(std::nullopt);
  if (!old || !old->is_plain_file() || old->size == 0 || (ignores_case_ && make_room(0).value_or(0) < old->size))
    return;
  (void)with_room(name, 0, [&](const std::string& at) {
    if (how.similar) return trash_.keep_previous(at, name, now);
    return is_reserved(name) ? Result<>() : trash_.keep_version(at, name, now);
  });
}

bool MirrorDisk::take_similar(const std::string& name, const std::string& to) {
  const Result<std::string> at = path(to);
  return at && trash_.take_previous(name, *at);
}

Result<> MirrorDisk::remove(const std::string& name, Clocks now) {
  Result<std::optional<Entry>> there = find(name);
  if (!there) return fail(std::move(there));
  if (!*there) return {};
  forget_listing();
  if (lacks_modes()) (void)set_incomplete(name, false);
  Result<> moved = with_room(name, 0, [&](const std::string& at) { return trash_.move_in(at, name, now); });
  return !moved && moved.error().code == Code::no_space ? discard(name) : moved;
}

Result<std::uint64_t> MirrorDisk::make_room(std::uint64_t bytes) {
  if (Result<std::string> at = path(""); !at) return fail(std::move(at));
  struct statfs disk{};
  if (::statfs(top_.c_str(), &disk) != 0) return fail(local_error(top_, errno));
  if (disk.f_blocks == 0) return UINT64_MAX;  // the file system does not report its size
  std::uint64_t free = (::geteuid() == 0 ? disk.f_bfree : disk.f_bavail) * static_cast<std::uint64_t>(disk.f_frsize);
  // The freed space is counted, because a file system may show it late.
  while (bytes > 0 && free < bytes + kMarkerReserve) {
    const std::optional<std::uint64_t> freed = trash_.purge_oldest(bytes + kMarkerReserve - free);
    if (!freed) break;
    free += *freed;
  }
  return free - std::min(free, kMarkerReserve);
}

Result<> MirrorDisk::sync(Clocks now) {
  if (Result<std::string> at = path(""); !at) return fail(std::move(at));
  if (struct statfs disk{}; now.since_boot >= next_expiry_ && ::statfs(top_.c_str(), &disk) == 0) {
    next_expiry_ = now.since_boot + to_ms(kExpireEvery);
    (void)make_room(disk.f_blocks * static_cast<std::uint64_t>(disk.f_frsize) / kFreeShare);
    trash_.expire(now);
  }
  // A mark for the marker shows that the copies have no modes, also on a read-only mount or in a copy of the disk.
  if (const std::string mark = mark_of(join(top_, kMarkerName)); lacks_modes() && ::access(mark.c_str(), F_OK) != 0)
    (void)create_mark(mark);
  const Descriptor top(::open(top_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC), top_);
  if (top.number() < 0) return fail(local_error(top_, errno));
  Result<> synced = transfer::checked(top_, ::syncfs(top.number()));
  if (synced && !transfer::syncs_as_a_whole(top.number())) synced = sync_names();
  used_directories_.clear();
  renamed_.clear();
  pinned_mount_.reset();
  return synced;
}

// mergerfs cannot sync a directory, so a new name is durable there only after a sync of its file.
Result<> MirrorDisk::sync_names() const {
  for (const std::string& name : renamed_) {
    const std::string at = join(top_, name);
    if (struct stat found{}; ::lstat(at.c_str(), &found) != 0 || !S_ISREG(found.st_mode)) continue;
    const int number = ::open(at.c_str(), O_RDONLY | O_CLOEXEC);
    if (number < 0) return fail(local_error(at, errno));
    if (Result<> synced = transfer::SparseFile(number, at).sync(); !synced) return synced;
  }
  std::vector<std::string> paths;
  for (const std::string& name : used_directories_) {
    if (std::string at = join(top_, name) + "/."; ::access(at.c_str(), R_OK) == 0) paths.push_back(std::move(at));
  }
  return transfer::force_directories(paths);
}

}  // namespace gfs::mirror
