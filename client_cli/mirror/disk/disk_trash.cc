#include "client_cli/mirror/disk/disk_trash.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "client_cli/transfer/local/local_files.h"
#include "client_cli/transfer/paths.h"
#include "client_cli/transfer/target/disk_tree.h"

namespace gfs::mirror {

namespace {

using transfer::checked;
using transfer::join;

constexpr const char* kClockKey = "user.gfs.clock";
constexpr WallMs kSecondsPerHour = 3600;
constexpr WallMs kVersionsPerHour = 3;
constexpr WallMs kSecondsTried = 60;
constexpr std::size_t kPreviousNameMax = 200;
const std::string kPreviousName = "previous";

// Follows no link, because a link in the trash came from the source.
Result<> make_private_directory(const std::string& path) {
  Result<> made = checked(path, ::mkdir(path.c_str(), 0700));
  struct stat found{};
  return made || (::lstat(path.c_str(), &found) == 0 && S_ISDIR(found.st_mode)) ? Result<>() : made;
}

std::uint64_t space_freed_by_deleting(const std::string& top) {
  const auto space_of = [](const char* path) -> std::uint64_t {
    struct stat found{};
    const bool is_last_name = ::lstat(path, &found) == 0 && (found.st_nlink == 1 || S_ISDIR(found.st_mode));
    return is_last_name ? static_cast<std::uint64_t>(found.st_blocks) * S_BLKSIZE : 0;
  };
  std::uint64_t bytes = space_of(top.c_str());
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator at(top, error), end; !error && at != end; at.increment(error))
    bytes += space_of(at->path().c_str());
  return bytes;
}

}  // namespace

DiskTrash::DiskTrash(const std::string& top) : directory_(join(top, kTrashName)) {}

WallMs DiskTrash::advance_clock(Clocks now) {
  if (std::array<char, 1024> saved{}; !clock_) {
    (void)::lgetxattr(directory_.c_str(), kClockKey, saved.data(), saved.size() - 1);
    clock_.emplace(saved.data());
  }
  if (clock_->advance(now) || now.since_boot >= next_save_) {
    const std::string text = clock_->text();
    const bool is_saved = ::lsetxattr(directory_.c_str(), kClockKey, text.data(), text.size(), 0) == 0;
    if (!is_saved) (void)::lremovexattr(directory_.c_str(), kClockKey);
    next_save_ = is_saved ? now.since_boot + to_ms(1h) : 0;
  }
  return clock_->now();
}

WallMs DiskTrash::second_of_entry(Clocks now) {
  (void)make_private_directory(directory_);
  return advance_clock(now) / 1000;
}

Result<std::string> DiskTrash::make_place(WallMs second, const std::string& name) const {
  std::string place = fmt::format("{}/{}/{}", directory_, second, name);
  for (std::size_t slash = directory_.size(); slash != std::string::npos; slash = place.find('/', slash + 1)) {
    if (Result<> made = make_private_directory(place.substr(0, slash)); !made) return fail(std::move(made));
  }
  return place;
}

Result<> DiskTrash::move_in(const std::string& path, const std::string& name, Clocks now) {
  const WallMs second = second_of_entry(now);
  for (WallMs later = 0;; ++later) {
    Result<> moved = transfer::if_ok(make_place(second + later, name), [&](const std::string& place) {
      return checked(place, transfer::rename_to_new(path, place));
    });
    if (moved || moved.error().code != Code::already_exists || later == kSecondsTried) return moved;
  }
}

// The first versions of the hour stay, and the last place has the latest one.
Result<> DiskTrash::keep_version(const std::string& path, const std::string& name, Clocks now) {
  const WallMs hour = second_of_entry(now) / kSecondsPerHour * kSecondsPerHour;
  for (WallMs number = 0;; ++number) {
    const bool last = number + 1 == kVersionsPerHour;
    Result<> kept = transfer::if_ok(make_place(hour + number, name), [&](const std::string& place) {
      if (last) (void)::unlink(place.c_str());
      return transfer::link_or_copy(path, place);
    });
    if (kept || kept.error().code != Code::already_exists || last) return kept;
  }
}

std::string DiskTrash::place_of_previous(const std::string& name) const {
  return fmt::format("{}/{}/{}-{}", directory_, kPreviousName, transfer::base_name(part_name(name)),
                     transfer::base_name(name).substr(0, kPreviousNameMax));
}

Result<> DiskTrash::keep_previous(const std::string& path, const std::string& name, Clocks now) {
  for (const std::string& directory : {directory_, join(directory_, kPreviousName)}) {
    if (Result<> made = make_private_directory(directory); !made) return made;
  }
  const std::string place = place_of_previous(name);
  (void)advance_clock(now);
  (void)::unlink(place.c_str());
  return transfer::link_or_copy(path, place);
}

// A file with a second name is a kept version, or belongs to a copy that a user has made with hard links.
bool DiskTrash::take_previous(const std::string& name, const std::string& path) const {
  const std::string place = place_of_previous(name);
  struct stat found{};
  return ::lstat(place.c_str(), &found) == 0 && S_ISREG(found.st_mode) && found.st_nlink == 1 &&
         ::rename(place.c_str(), path.c_str()) == 0;
}

std::deque<std::pair<WallMs, std::string>> DiskTrash::list() const {
  std::deque<std::pair<WallMs, std::string>> all;
  (void)transfer::for_each_local_name(directory_, [&](std::string_view name) {
    const WallMs second = std::strtoll(std::string(name).c_str(), nullptr, 10);
    if (second > 0) all.emplace_back(second, join(directory_, name));
  });
  std::ranges::sort(all);
  const std::string previous = join(directory_, kPreviousName);
  (void)transfer::for_each_local_name(previous, [&](std::string_view name) {
    const std::string path = join(previous, name);
    if (struct stat found{}; ::lstat(path.c_str(), &found) == 0) all.emplace_back(found.st_ctim.tv_sec, path);
  });
  return all;
}

void DiskTrash::expire(Clocks now) {
  oldest_.clear();
  const WallMs time = advance_clock(now);
  for (const auto& [second, path] : list()) {
    // The kernel has stamped the previous versions, and an older mirror uses the wall clock too.
    // A directory also has versions of the hour after its time.
    const WallMs present =
        (path.starts_with(join(directory_, kPreviousName)) || second <= now.wall / 1000 ? now.wall : time) / 1000;
    if (second < present && clock_->is_due((present - second - kSecondsPerHour) * 1000))
      (void)transfer::DiskTree().discard(path);
  }
  // These fail unless the directory is empty.
  (void)::rmdir(join(directory_, kPreviousName).c_str());
  if (::rmdir(directory_.c_str()) == 0 || errno == ENOENT) clock_.reset();
}

std::uint64_t DiskTrash::bytes() const { return space_freed_by_deleting(directory_); }

std::optional<std::uint64_t> DiskTrash::purge_oldest(std::uint64_t bytes) {
  if (oldest_.empty()) oldest_ = list();
  std::optional<std::uint64_t> freed;
  for (; !oldest_.empty() && freed < bytes; oldest_.pop_front()) {
    CHECK(oldest_.front().second.starts_with(directory_), "only entries of the trash are purged");
    const std::uint64_t size = space_freed_by_deleting(oldest_.front().second);
    if (transfer::DiskTree().discard(oldest_.front().second)) freed = freed.value_or(0) + size;
  }
  // Btrfs releases the space only with its next transaction.
  if (freed) (void)::syncfs(Descriptor(::open(directory_.c_str(), O_RDONLY | O_CLOEXEC), directory_).number());
  return freed;
}

}  // namespace gfs::mirror
