#include "master/log/consensus/mending.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/disk/small_file.h"
#include "base/encoding/crc32c.h"
#include "base/encoding/little_endian.h"
#include "bus/codec/codec_instances.h"
#include "master/log/consensus/text_file.h"
#include "master/log/recovery/identity.h"

GFS_CODEC(gfs::master::Mending);

namespace gfs::master {

namespace {

const std::string kPath = "mending";
const std::string kMendingCopy = "mending.copy";  // counts only while the directory has no identity
const std::string kDamagedDirectory = "damaged";
const std::string kMasters = "masters";
const std::string kMended = "mended";
const std::string kLog = "log";
constexpr std::size_t kSizeMax = 64 << 10;
// With any extension. Keys and the operator's files stay, because the next rejoin deletes what was moved.
const std::set<std::string> kFilesMoved = {"checkpoint", "endorsements", "events", "identity",   "log_end", kMasters,
                                           "reserve",    "restoring",    "shadow", "superseded", "vote"};

Task<> remove_tree(Disk& disk, std::string path) {
  const bool there = co_await disk.exists(path);
  if (!there) co_return;
  std::vector<Disk::Entry> entries = co_await disk.list_names(path);
  for (const Disk::Entry& entry : entries) {
    if (entry.is_directory) {
      co_await remove_tree(disk, path + "/" + entry.name);
    } else {
      co_await remove_if_there(disk, path + "/" + entry.name);
    }
  }
  co_await disk.remove(path);
}

Task<> save(Disk& disk, const Mending& mending) {
  const Bytes what = bus::encode(mending);
  std::string text;
  put(text, crc32c(what.view()));
  text += what.view();
  co_await replace_small(disk, kPath, text);
  co_await replace_small(disk, kMendingCopy, std::move(text));
}

// Returns nothing if the file is missing or damaged.
Task<std::optional<Mending>> read_mending(Disk& disk, std::string path) {
  const Result<Bytes> read = co_await read_small(disk, std::move(path), kSizeMax).outcome();
  if (!read && !is_damage(read.error())) co_await fail(read.error());
  const Bytes bytes = read.value_or(Bytes());
  ByteReader in(bytes.view());
  const std::uint32_t crc = in.u32();
  if (bytes.size() <= 4 || crc != crc32c(bytes.view().substr(4))) co_return std::nullopt;
  Mending mending = co_await bus::decode<Mending>(bytes.slice(4));
  co_return std::move(mending);
}

}  // namespace

Task<std::vector<bus::Address>> load_masters(Disk& disk) {
  std::vector<bus::Address> masters = co_await load_hints(disk, kMasters);
  std::erase_if(masters, [](const bus::Address& one) { return !one.contains("://"); });
  co_return masters;
}

Task<> save_masters(Disk& disk, std::vector<bus::Address> masters) {
  return save_lines(disk, kMasters, std::move(masters));
}

Task<std::optional<Mending>> load_mending(Disk& disk) {
  std::optional<Mending> mending = co_await read_mending(disk, kPath);
  if (mending || co_await kIdentityFile.exists(disk)) co_return mending;
  mending = co_await read_mending(disk, kMendingCopy);
  if (!mending && co_await disk.exists(kPath))
    co_await fail(Code::corrupt, "{} is damaged: empty the directory, and let this master join again", kPath);
  co_return mending;
}

Task<> remove_damaged_mending(Disk& disk) {
  if (co_await disk.exists(kPath) || co_await disk.exists(kMendingCopy)) co_await end_mending(disk);
}

Task<> begin_mending(Disk& disk, Mending mending) {
  const bool begun = co_await disk.exists(kPath) || !co_await kIdentityFile.exists(disk);
  if (!begun) {
    const std::size_t earlier = (co_await load_hints(disk, kMended)).size();
    co_await save_lines(disk, kMended, std::vector(std::min<std::size_t>(earlier + 1, 100), hex(mending.before)));
    co_await remove_tree(disk, kDamagedDirectory);
    co_await disk.make_directories(kDamagedDirectory);
    co_await save(disk, mending);
  }
  const bool has_log = co_await disk.exists(kLog);
  Result<> moved;
  if (has_log) moved = co_await disk.rename(kLog, kDamagedDirectory + "/" + kLog).outcome();
  if (!moved) {  // another disk is mounted there
    co_await end_mending(disk);
    co_await std::move(moved);
  }
  std::vector<Disk::Entry> entries = co_await disk.list_names("");
  for (const Disk::Entry& entry : entries) {
    if (kFilesMoved.contains(entry.name.substr(0, entry.name.find('.'))))
      co_await disk.rename(entry.name, kDamagedDirectory + "/" + entry.name);
  }
  co_await disk.sync_directory(kDamagedDirectory);
  co_await disk.sync_directory("");
  mending.aside = true;
  co_await save(disk, mending);
}

Task<Duration> mending_delay(Disk& disk) {
  constexpr std::size_t kAtOnce = 3, kDoublings = 9;
  const std::size_t earlier = (co_await load_hints(disk, kMended)).size();
  co_return earlier < kAtOnce ? 0s : 7s * (1 << std::min(earlier - kAtOnce, kDoublings));
}

Task<> forget_mendings(Disk& disk) { return remove_if_there(disk, kMended); }

Task<> end_mending(Disk& disk) {
  co_await disk.sync_directory("");  // make the identity durable first
  co_await remove_if_there(disk, kMendingCopy);
  co_await remove_if_there(disk, kPath);
  co_await disk.sync_directory("");
}

}  // namespace gfs::master
