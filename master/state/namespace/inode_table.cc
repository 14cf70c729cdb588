#include "master/state/namespace/inode_table.h"

#include <bit>

#include "base/check.h"
#include "base/encoding/little_endian.h"

namespace gfs::master {

namespace {

constexpr std::uint8_t kUnpaddedLog = 2;  // in place of the flag `appends`
constexpr int kAppendKindShift = 2;       // in the same byte
constexpr std::uint16_t kNoMode = 0xffff;
constexpr std::uint32_t kTimed = 1u << 31;
constexpr std::uint8_t kHasAtime = 0x80, kIncomplete = 0x40, kHasWritten = 0x20, kHasOrder = 0x10, kHasRevision = 0x08;
constexpr std::uint32_t kRewritten = 1u << 31;  // with the revision
constexpr int kWriterBits = 20;
constexpr std::size_t kPieceMin = 16 << 10;  // of attributes, in bytes

}  // namespace

InodeTable::Page::Page() : inodes(kPage, Inode{.type = kNone}) { slots.fill(UINT64_MAX); }

const Inode* InodeTable::Page::find(std::uint64_t position) const {
  std::size_t slot = position;
  if (inodes.size() < kPage) {
    const std::uint64_t bit = std::uint64_t{1} << (position % 64);
    if ((slots[position / 64] & bit) == 0) return nullptr;
    slot = static_cast<std::size_t>(std::popcount(slots[position / 64] & (bit - 1)));
    for (std::size_t word = 0; word < position / 64; ++word)
      slot += static_cast<std::size_t>(std::popcount(slots[word]));
  }
  return inodes[slot].type == kNone ? nullptr : &inodes[slot];
}

void InodeTable::Page::rebuild(bool full) {
  decltype(slots) new_slots{};
  std::vector<Inode> new_inodes;
  new_inodes.reserve(full ? kPage : used);
  for (std::uint64_t position = 0; position < kPage; ++position) {
    const Inode* inode = find(position);
    if (inode == nullptr && !full) continue;
    new_slots[position / 64] |= std::uint64_t{1} << (position % 64);
    new_inodes.push_back(inode != nullptr ? *inode : Inode{.type = kNone});
  }
  slots = new_slots;
  inodes = std::move(new_inodes);
}

const Cow<InodeTable::Page>* InodeTable::page_of(std::uint64_t number) const {
  const std::uint64_t block = number / kPage / kBlock;
  if (block >= blocks_.size() || !blocks_[block]) return nullptr;
  const Cow<Page>& page = blocks_[block]->pages[number / kPage % kBlock];
  return page ? &page : nullptr;
}

const Inode* InodeTable::find(InodeId id) const {
  const Cow<Page>* page = page_of(id.value);
  return page == nullptr ? nullptr : (*page)->find(id.value % kPage);
}

Inode* InodeTable::change(InodeId id) {
  if (find(id) == nullptr) return nullptr;
  Page& page = page_for(id.value);
  return &page.inodes[static_cast<std::size_t>(page.find(id.value % kPage) - page.inodes.data())];
}

InodeTable::Page& InodeTable::page_for(std::uint64_t number) {
  const std::uint64_t block = number / kPage / kBlock;
  if (block >= blocks_.size()) blocks_.resize(block + 1);
  if (!blocks_[block]) blocks_[block] = Cow<Block>(Block());
  Cow<Page>& page = blocks_[block].change().pages[number / kPage % kBlock];
  if (!page) {
    page = Cow<Page>(Page());
    ++blocks_[block].change().used;
  }
  return page.change();
}

void InodeTable::store(std::uint64_t number, const Inode& inode) {
  Page& page = page_for(number);
  if (page.inodes.size() < kPage) page.rebuild(true);  // only while loading: compact() spares the last page
  page.inodes[number % kPage] = inode;
  ++page.used;
  ++size_;
}

void InodeTable::set_owner(InodeId id, Owner owner) {
  Inode* inode = change(id);
  CHECK(inode != nullptr, "only an existing inode has an owner");
  const std::uint32_t before = inode->owner;
  inode->owner = owners_.hold(owner);
  owners_.release(before);
}

InodeId InodeTable::add(Inode inode) {
  const InodeId id{++last_};
  owners_.hold(inode.owner);
  store(id.value, inode);
  return id;
}

void InodeTable::erase(InodeId id) {
  Inode* inode = change(id);
  CHECK(inode != nullptr, "only an existing inode is erased");
  inode->type = kNone;
  owners_.release(std::exchange(inode->owner, 0));
  --size_;
  Page& page = page_for(id.value);
  --page.used;
  if (page.is_sparse()) thinned_.insert(id.value / kPage);
  if (page.used > 0) return;
  Cow<Block>& block = blocks_[id.value / kPage / kBlock];
  block.change().pages[id.value / kPage % kBlock] = Cow<Page>();
  if (--block.change().used == 0) block = {};
}

void InodeTable::compact() {
  const std::uint64_t growing = (last_ + 1) / kPage;
  while (!thinned_.empty() && *thinned_.begin() < growing) {
    const std::uint64_t first = thinned_.extract(thinned_.begin()).value() * kPage;
    if (const Cow<Page>* page = page_of(first); page != nullptr && (*page)->is_sparse()) page_for(first).rebuild(false);
  }
}

std::uint64_t InodeTable::capacity() const {
  std::uint64_t slots = 0;
  for (const auto& [number, page] : freeze().pages_) slots += page->inodes.size();
  return slots;
}

std::vector<InodeId> InodeTable::select(const std::function<bool(const Inode&)>& matches) const {
  std::vector<InodeId> found;
  const Frozen all = freeze();
  for (const auto& [number, page] : all.pages_) {
    for (std::uint64_t i = 0; i < kPage; ++i) {
      const Inode* inode = page->find(i);
      if (inode != nullptr && matches(*inode)) found.push_back({number * kPage + i});
    }
  }
  return found;
}

InodeTable::Frozen InodeTable::freeze() const {
  Frozen frozen;
  frozen.pages_.reserve(size_ / kPage + 1);
  for (std::size_t b = 0; b < blocks_.size(); ++b) {
    for (std::size_t p = 0; blocks_[b] && p < kBlock; ++p) {
      if (blocks_[b]->pages[p]) frozen.pages_.emplace_back(b * kBlock + p, blocks_[b]->pages[p].freeze());
    }
  }
  return frozen;
}

bool InodeTable::Frozen::next(std::string& piece) {
  if (next_ == pages_.size()) return false;
  const auto [number, page] = std::move(pages_[next_++]);
  for (std::uint64_t i = 0; i < kPage; ++i) {
    if (page->find(i) == nullptr) continue;
    const Inode& inode = *page->find(i);
    put(piece, number * kPage + i);
    put(piece, static_cast<std::uint8_t>(inode.type));
    put(piece, inode.replicas);
    const int appends = inode.unpadded ? kUnpaddedLog : static_cast<int>(inode.appends);
    put(piece, static_cast<std::uint8_t>(appends | static_cast<int>(inode.append_kind) << kAppendKindShift));
    put(piece, static_cast<std::uint8_t>(inode.ack));
    put(piece, inode.chunks);
    put(piece, inode.size);
    put(piece, static_cast<std::uint64_t>(inode.mtime));
  }
  return true;
}

InodeTable::FrozenAttributes InodeTable::freeze_attributes() const {
  FrozenAttributes frozen;
  frozen.pages_ = freeze().pages_;
  frozen.owners_ = owners_;
  return frozen;
}

bool InodeTable::FrozenAttributes::next(std::string& piece) {
  while (next_ < pages_.size() && piece.size() < kPieceMin) {
    const auto [number, page] = std::move(pages_[next_++]);
    for (std::uint64_t i = 0; i < kPage; ++i) {
      const Inode* found = page->find(i);
      if (found == nullptr || !found->has_attributes()) continue;
      const Inode& inode = *found;
      const Owner owner = owners_.at(inode.owner);
      put(piece, number * kPage + i);
      put(piece, inode.has_mode ? static_cast<std::uint16_t>(inode.mode) : kNoMode);
      put(piece, inode.mtime_ns | (inode.timed ? kTimed : 0));
      put(piece, owner.uid);
      put(piece, owner.gid);
    }
  }
  return !piece.empty();
}

InodeTable::FrozenDetails InodeTable::freeze_details() const {
  FrozenDetails frozen;
  frozen.pages_ = freeze().pages_;
  return frozen;
}

bool InodeTable::FrozenDetails::next(std::string& piece) {
  while (next_ < pages_.size() && piece.size() < kPieceMin) {
    const auto [number, page] = std::move(pages_[next_++]);
    for (std::uint64_t i = 0; i < kPage; ++i) {
      const Inode* inode = page->find(i);
      if (inode == nullptr || !inode->has_details()) continue;
      put(piece, number * kPage + i);
      put(piece,
          static_cast<std::uint8_t>(static_cast<std::uint8_t>(inode->special) | (inode->has_atime ? kHasAtime : 0) |
                                    (inode->incomplete ? kIncomplete : 0) | (inode->written != 0 ? kHasWritten : 0) |
                                    (inode->order != 0 ? kHasOrder : 0) | (inode->revision != 0 ? kHasRevision : 0)));
      put(piece, static_cast<std::uint64_t>(inode->ctime_ns));
      if (inode->has_atime) put(piece, static_cast<std::uint64_t>(inode->atime_ns));
      if (inode->written != 0) put(piece, static_cast<std::uint64_t>(inode->written) << kWriterBits | inode->writer);
      if (inode->order != 0) put(piece, static_cast<std::uint64_t>(inode->order));
      if (inode->revision != 0) put(piece, std::uint32_t{inode->revision} | (inode->rewritten ? kRewritten : 0));
    }
  }
  return !piece.empty();
}

Result<> InodeTable::load_details(std::string_view piece) {
  ByteReader reader(piece);
  while (!reader.done()) {
    const InodeId id{reader.u64()};
    const std::uint8_t flags = reader.u8();
    const auto special =
        static_cast<Special>(flags & ~(kHasAtime | kIncomplete | kHasWritten | kHasOrder | kHasRevision));
    const auto ctime_ns = static_cast<std::int64_t>(reader.u64());
    const bool has_atime = (flags & kHasAtime) != 0;
    const auto atime_ns = has_atime ? static_cast<std::int64_t>(reader.u64()) : 0;
    const auto written = (flags & kHasWritten) != 0 ? static_cast<std::int64_t>(reader.u64()) : 0;
    const auto order = (flags & kHasOrder) != 0 ? static_cast<WallMs>(reader.u64()) : 0;
    const std::uint32_t revision = (flags & kHasRevision) != 0 ? reader.u32() : 0;
    Inode* inode = reader.failed() ? nullptr : change(id);
    const bool sound = inode != nullptr && !inode->has_details() && ctime_ns >= 0 && written >= 0 &&
                       special <= Special::further_name &&
                       (special == Special::none || (inode->type == FileType::file && inode->chunks == 0));
    if (!sound) return fail(Code::malformed, "the details of inode {} are damaged, or it does not exist", id);
    inode->special = special;
    inode->ctime_ns = ctime_ns;
    inode->has_atime = has_atime;
    inode->incomplete = (flags & kIncomplete) != 0;
    inode->atime_ns = atime_ns;
    inode->order = order;
    inode->revision = revision & ~kRewritten;
    inode->rewritten = (revision & kRewritten) != 0;
    inode->written = written >> kWriterBits;
    inode->writer = static_cast<std::uint32_t>(written % (1 << kWriterBits));
  }
  return {};
}

Result<> InodeTable::load_attributes(std::string_view piece) {
  ByteReader taker(piece);
  while (!taker.done()) {
    const auto number = taker.number<std::uint64_t>();
    const auto mode = taker.number<std::uint16_t>();
    const auto time = taker.number<std::uint32_t>();
    const std::uint32_t ns = time & ~kTimed;
    Owner owner;
    owner.uid = taker.number<std::uint32_t>();
    owner.gid = taker.number<std::uint32_t>();
    Inode* inode = taker.failed() ? nullptr : change(InodeId{number});
    const bool sound = inode != nullptr && !inode->has_attributes() && ns < 1'000'000 &&
                       (mode == kNoMode || mode <= bus::Attributes::kModeMax);
    if (!sound) return fail(Code::malformed, "the attributes of inode {} are damaged, or it does not exist", number);
    inode->has_mode = mode != kNoMode;
    inode->mode = inode->has_mode ? mode : 0;
    inode->mtime_ns = ns;
    inode->timed = (time & kTimed) != 0;
    set_owner(InodeId{number}, owner);
  }
  return {};
}

Result<> InodeTable::load(std::string_view piece, InodeId last) {
  if (last.value > kNumberMax) return fail(Code::malformed, "the last inode number is {}, which is too large", last);
  ByteReader taker(piece);
  while (!taker.done()) {
    const auto number = taker.number<std::uint64_t>();
    Inode inode;
    const auto type = static_cast<FileType>(taker.number<std::uint8_t>());
    inode.replicas = taker.number<std::uint8_t>();
    const auto appends_and_kind = taker.number<std::uint8_t>();
    const int appends = appends_and_kind % (1 << kAppendKindShift);
    const auto append_kind = static_cast<bus::AppendKind>(appends_and_kind >> kAppendKindShift);
    inode.appends = appends != 0;
    inode.unpadded = appends == kUnpaddedLog;
    const auto ack = static_cast<bus::AckMode>(taker.number<std::uint8_t>());
    inode.chunks = taker.number<std::uint32_t>();
    inode.size = taker.number<std::uint64_t>();
    inode.mtime = static_cast<WallMs>(taker.number<std::uint64_t>());
    if (taker.failed()) return fail(Code::malformed, "the last inode is cut off");
    const bool known = (type == FileType::file || type == FileType::directory || type == FileType::link) &&
                       (ack == bus::AckMode::all || ack == bus::AckMode::primary);
    inode.type = type;
    inode.ack = ack;
    if (!known) return fail(Code::malformed, "inode {} is neither file, directory nor link", number);
    if (append_kind > (inode.appends ? bus::AppendKind::raw : bus::AppendKind::unknown))
      return fail(Code::malformed, "inode {} has an impossible kind of appends", number);
    inode.append_kind = append_kind;
    if (number == 0 || number > last.value || find(InodeId{number}) != nullptr)
      return fail(Code::malformed, "inode {} comes twice, or was never given (the last one is {})", number, last);
    store(number, inode);
    thinned_.insert(number / kPage);
  }
  last_ = last.value;
  compact();
  return {};
}

}  // namespace gfs::master
