// InodeTable: the attributes of files and directories, by inode number. Names are not part of them.
//
// Numbers are given in order and never reused. So the table is an array of pages in an array of blocks. A page or block
// is made with its first inode and freed with its last one. An inode costs 72 bytes. compact() shrinks the pages
// that have lost many inodes, so a file that outlives its neighbours does not keep a whole page in memory.
//
// Pure. A pointer from change() is valid until its inode is erased, or until freeze() or compact().
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/id.h"
#include "base/result.h"
#include "base/time.h"
#include "bus/messages/types.h"
#include "master/state/containers/cow.h"
#include "master/state/namespace/owner_table.h"

namespace gfs::master {

using bus::FileType;

// What an inode of the type `file` is, if it is not a regular file. The first values are those of bus::SpecialFile.
enum class Special : std::uint8_t { none, fifo, socket, character_device, block_device, further_name };

struct Inode {
  WallMs mtime : 44 = 0;     // until the year 2248
  bool appends : 1 = false;  // files: takes record appends
  FileType type : 2 = FileType::file;
  bool incomplete : 1 = false;  // files, from log level 7 on: its writer has not closed it yet
  bus::AckMode ack : 2 = bus::AckMode::all;
  bool has_mode : 1 = false;
  bool timed : 1 = false;  // a user has set mtime since the last change
  bool has_atime : 1 = false;
  Special special : 3 = Special::none;  // `size` is then the device number, or the inode that a further name refers to
  std::uint8_t replicas = 0;            // files: goal
  std::uint32_t chunks = 0;             // files: highest chunk index + 1
  std::uint32_t page : 28 = 0;          // of the entry map, with its name; derived from the entries
  // From log level 10 on: a writer has overwritten or truncated the file. It counts only while the file is being written.
  bool rewritten : 1 = false;
  bus::AppendKind append_kind : 2 = bus::AppendKind::unknown;  // with `appends`, from log level 10 on
  bool unpadded : 1 = false;  // with `appends`, from log level 8 on: a truncation has extended it beyond its chunks
  std::uint64_t size = 0;     // files: as of the last fsync or close; directories: entries; links: of the target
  InodeId parent;             // the directory with its name; {0}: the root, the head of a tree in the trash, or a file
                              // that has no name yet
  std::uint32_t mtime_ns : 20 = 0;  // after the millisecond
  std::uint32_t mode : 12 = 0;      // if has_mode
  std::uint32_t owner = 0;          // InodeTable::owner()
  std::int64_t ctime_ns = 0;        // rises with every change from log level 6 on
  std::int64_t atime_ns = 0;        // if has_atime; only a user sets it
  // From log level 7 on, in the master's time. Files: the last write, or their creation. Directories: when the tree was
  // restored or copied. 0: unknown.
  WallMs written : 44 = 0;
  std::uint32_t writer : 20 = 0;  // of an incomplete file: writer_of() the mount that writes it; 0: another client
  // Files, from log level 8 on: the last write of the content (master/state/expiry/write_order.h). 0: see `written`.
  WallMs order : 46 = 0;
  // Files, from log level 8 on: changes whenever existing bytes do. 0: the file has only grown.
  std::uint32_t revision : 18 = 0;

  static constexpr std::uint32_t kRevisionMax = (1 << 18) - 1;
  bool operator==(const Inode&) const = default;

  // Never 0. Two mounts may have the same number.
  static std::uint32_t writer_of(std::uint64_t mount) { return static_cast<std::uint32_t>(mount % 0xfffff) + 1; }
  // It has changed now.
  void touch(WallMs now) {
    mtime = now;
    mtime_ns = 0;
    timed = false;
  }
  // Whether it has what InodeTable::FrozenAttributes stores.
  bool has_attributes() const { return has_mode || timed || mtime_ns != 0 || owner != 0; }
  // Whether it has what InodeTable::FrozenDetails stores.
  bool has_details() const {
    return ctime_ns != 0 || has_atime || special != Special::none || incomplete || written != 0 || order != 0 ||
           revision != 0;
  }
  bool is_regular() const { return type == FileType::file && special == Special::none; }
  // The size as clients see it.
  std::uint64_t bytes() const { return special == Special::none ? size : 0; }
};
static_assert(sizeof(Inode) == 72, "a million files make this count");

class InodeTable {
 public:
  // nullptr: it does not exist.
  const Inode* find(InodeId id) const;
  // The same, for changes.
  Inode* change(InodeId id);
  Owner owner(const Inode& inode) const { return owners_.at(inode.owner); }
  void set_owner(InodeId id, Owner owner);
  // Gives the inode the next number. It may be a copy of another one.
  InodeId add(Inode inode);
  void erase(InodeId id);
  // Frees the space of erased inodes. This moves other inodes.
  void compact();
  // The number of inodes that the pages have room for.
  std::uint64_t capacity() const;
  // The inodes that match, in ascending order. It looks at every inode.
  std::vector<InodeId> select(const std::function<bool(const Inode&)>& matches) const;
  // Numbers up to `last` will not be given any more.
  void skip(InodeId last) { last_ = std::max(last_, last.value); }

  std::uint64_t size() const { return size_; }
  // The highest number ever given.
  InodeId last() const { return InodeId{last_}; }

 private:
  static constexpr std::uint64_t kPage = 256;              // inodes
  static constexpr std::uint64_t kBlock = 4096;            // pages
  static constexpr std::uint64_t kNumberMax = 1ull << 42;  // a hundred thousand a second for a year
  static constexpr FileType kNone{0};
  struct Page {
    Page();
    // nullptr: the page has no inode at this position.
    const Inode* find(std::uint64_t position) const;
    bool is_sparse() const { return used <= inodes.size() / 4 * 3; }
    // Gives the page a slot for every position, or only for its inodes.
    void rebuild(bool full);

    std::array<std::uint64_t, kPage / 64> slots{};  // one bit for each position that has a slot
    std::vector<Inode> inodes;                      // the slots in order; a free one has the type kNone
    std::uint32_t used = 0;
  };
  struct Block {
    std::array<Cow<Page>, kBlock> pages;
    std::uint32_t used = 0;
  };

 public:
  // The table as it was when it was frozen, in pieces.
  class Frozen {
   public:
    // Appends the next piece; false: there are no more.
    bool next(std::string& piece);

   private:
    friend class InodeTable;
    std::vector<std::pair<std::uint64_t, std::shared_ptr<const Page>>> pages_;
    std::size_t next_ = 0;
  };
  Frozen freeze() const;
  // The attributes that users have set: rows of {inode u64, mode u16, nanoseconds u32 (the top bit: `timed`), uid u32,
  // gid u32}, only of inodes that have some. They are stored apart: programs that do not know them read the rest.
  class FrozenAttributes {
   public:
    bool next(std::string& piece);

   private:
    friend class InodeTable;
    std::vector<std::pair<std::uint64_t, std::shared_ptr<const Page>>> pages_;
    OwnerTable owners_;
    std::size_t next_ = 0;
  };
  FrozenAttributes freeze_attributes() const;
  // The fields of log level 6: rows of {inode u64, special u8 (the top bits: `has_atime`, `incomplete`, has `written`),
  // ctime u64, atime u64 if it has one, and written << 20 | writer u64 if it has that}, only of inodes that have some.
  // From level 8 on, the next two bits say that `order` u64 and `revision` u32 follow. The top bit of
  // that one is `rewritten`.
  class FrozenDetails {
   public:
    bool next(std::string& piece);

   private:
    friend class InodeTable;
    std::vector<std::pair<std::uint64_t, std::shared_ptr<const Page>>> pages_;
    std::size_t next_ = 0;
  };
  FrozenDetails freeze_details() const;
  // Adds the inodes of a piece; malformed. The next new number will be the one after `last`.
  Result<> load(std::string_view piece, InodeId last);
  // For inodes that are there; malformed.
  Result<> load_attributes(std::string_view piece);
  Result<> load_details(std::string_view piece);

 private:
  const Cow<Page>* page_of(std::uint64_t number) const;
  Page& page_for(std::uint64_t number);
  void store(std::uint64_t number, const Inode& inode);

  std::vector<Cow<Block>> blocks_;
  std::set<std::uint64_t> thinned_;  // the pages that compact() will look at
  OwnerTable owners_;
  std::uint64_t last_ = 0;
  std::uint64_t size_ = 0;
};

}  // namespace gfs::master
