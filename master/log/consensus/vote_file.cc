#include "master/log/consensus/vote_file.h"

#include "base/check.h"
#include "base/disk/small_file.h"
#include "base/encoding/crc32c.h"
#include "base/encoding/little_endian.h"
#include "base/log.h"

namespace gfs::master {

namespace {

const std::string kPath = "vote";
constexpr std::uint64_t kMagic = 0x3145544f56534647;  // "GFSVOTE1"
constexpr std::uint32_t kFormat = 1;
constexpr std::uint64_t kSlot = 512;
constexpr std::size_t kUsed = 8 + 4 + 8 + 16 + 4 * 8 + 4;

struct Slot {
  std::uint64_t number = 0;
  ClusterId cluster;
  GroupPlace place;
};

std::string encode(const Slot& slot) {
  std::string text;
  put(text, kMagic);
  put(text, kFormat);
  put(text, slot.number);
  put_uuid(text, slot.cluster);
  put(text, slot.place.self.value);
  put(text, slot.place.vote.term);
  put(text, slot.place.vote.given.value);
  put(text, slot.place.installing);
  put(text, crc32c(text));
  text.resize(kSlot);
  return text;
}

std::optional<Slot> decode(std::string_view text) {
  ByteReader in(text);
  const bool magic = in.u64() == kMagic && in.u32() == kFormat;
  Slot slot;
  slot.number = in.u64();
  slot.cluster.bytes = in.id();
  slot.place.self = {in.u64()};
  slot.place.vote = {in.u64(), {in.u64()}};
  slot.place.installing = in.u64();
  const std::uint32_t crc = in.u32();
  if (!magic || in.failed() || crc != crc32c(text.substr(0, kUsed - 4)) || slot.place.self.value == 0)
    return std::nullopt;
  return slot;
}

}  // namespace

Task<std::optional<GroupPlace>> VoteFile::load(ClusterId cluster, bool grouped) {
  const bool exists = co_await disk_.exists(kPath);
  if (!exists) co_return std::nullopt;
  file_ = co_await disk_.open(kPath, Disk::Mode::write);
  Bytes bytes = co_await file_->read(0, 2 * kSlot);
  std::optional<Slot> newest;
  bool unsure = false;
  for (std::uint64_t at = 0; at < 2 * kSlot && at < bytes.size(); at += kSlot) {
    const std::string_view text = bytes.view().substr(at, kSlot);
    const std::optional<Slot> slot = decode(text);
    // An invalid slot is unused, damaged, or torn by a power failure. In the last case its vote was never sent.
    if (!slot) unsure = unsure || text.find_first_not_of('\0') != text.npos;
    if (slot && (!newest || slot->number > newest->number)) newest = slot;
  }
  if (!newest && !grouped) {
    file_.reset();
    co_return std::nullopt;
  }
  if (!newest) {
    co_await fail(Code::corrupt, "{} is damaged: this master's vote is not known", kPath);
  }
  if (newest->cluster != cluster)
    co_await fail(Code::wrong_cluster, "{} belongs to cluster {}, not {}", kPath, newest->cluster, cluster);
  number_ = newest->number;
  slot_ = encode(*newest);
  if (unsure) {
    log::warn("vote_unsure", {{"file", kPath}, {"then", "this master gives no vote in the next term"}});
    newest->place.vote = {newest->place.vote.term + 1, newest->place.self};
  }
  co_return newest->place;
}

Task<> VoteFile::remove() {
  slot_.clear();
  file_.reset();
  co_await remove_if_there(disk_, kPath);
  co_await disk_.sync_directory("");
}

Task<> VoteFile::save(ClusterId cluster, GroupPlace place) {
  const Semaphore::Held turn = co_await turn_.take(1);
  CHECK(place.self.value != 0, "a member has an id");
  std::string slot = encode({number_ + 1, cluster, place});
  Result<> written = co_await write_slot(number_ + 1, slot).outcome();
  if (!written && written.error().code == Code::io_error) written = co_await replace(number_ + 1, slot).outcome();
  co_await std::move(written);
  ++number_;
  slot_ = std::move(slot);
}

Task<> VoteFile::repair() {
  const Semaphore::Held turn = co_await turn_.take(1);
  if (slot_.empty()) co_return;
  const Result<Bytes> read = co_await read_small(disk_, kPath, 2 * kSlot, SmallRead::stored).outcome();
  if (read ? read->view().contains(slot_) : !is_damage(read.error())) co_return;
  co_await replace(number_, slot_);
  log::warn("file_repaired", {{"file", kPath}, {"why", read ? "it lacks the latest vote" : read.error().text()}});
}

Task<> VoteFile::replace(std::uint64_t number, std::string slot) {
  file_.reset();
  slot.insert(number % 2 == 0 ? kSlot : 0, kSlot, '\0');
  co_await replace_small(disk_, kPath, std::move(slot));
}

Task<> VoteFile::write_slot(std::uint64_t number, std::string slot) {
  const bool fresh = !file_;
  if (fresh) {
    file_ = co_await disk_.open(kPath, Disk::Mode::write);
    co_await file_->truncate(2 * kSlot);
  }
  co_await file_->write(number % 2 * kSlot, Bytes::of(std::move(slot)));
  co_await file_->sync();
  if (fresh) co_await disk_.sync_directory("");
}

}  // namespace gfs::master
