// EntryMap: (directory, name) -> inode, ordered and packed.
//
//   index   page border -> page        (std::map: a page holds the keys from its border up to the next one)
//   page    records in order, one after the other: {directory u64, inode u64, length u8, name}
//
// A std::map node would cost 150 bytes per file. A packed entry costs its name, 17 bytes, and some spare capacity.
// Finding an entry is a look-up in the index and a walk over one page of at most kPageMax bytes. A full page is split;
// two neighbours are joined when they fit into half a page.
//
// Pages have numbers, so that a name can be found by its inode: a user that keeps, for each inode, the last page number
// that `placed` reported can pass it to name_of().
//
// Pure. A visit must not change the map.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/id.h"
#include "base/result.h"
#include "master/state/containers/cow.h"

namespace gfs::master {

class EntryMap {
 public:
  static constexpr std::size_t kPageMax = 2048;
  static constexpr std::size_t kNameMax = 255;
  // Returns false to end the walk.
  using Visit = std::function<bool(InodeId directory, std::string_view name, InodeId inode)>;

  EntryMap();

  // {0}: no such entry.
  InodeId find(InodeId directory, std::string_view name) const;
  // Called for each entry that was added to a page or moved to another one.
  using Placed = std::function<void(InodeId inode, std::uint32_t page)>;
  // False, and no change, if the entry exists.
  bool insert(InodeId directory, std::string_view name, InodeId inode, const Placed& placed = {});
  bool erase(InodeId directory, std::string_view name, const Placed& placed = {});
  // The name of an inode on that page; empty: it is not there.
  std::string_view name_of(InodeId directory, InodeId inode, std::uint32_t page) const;
  // Calls `placed` for all entries: after load().
  void place_all(const Placed& placed) const;
  // The directory's entries in order, starting after the given name ("" is before all names).
  void walk(InodeId directory, std::string_view after, const Visit& visit) const;
  // The same, but continues with the directories that follow.
  void walk_from(InodeId directory, std::string_view after, const Visit& visit) const;
  // The directory's entries in reverse order, starting before the given name ("" is after all names).
  void walk_back(InodeId directory, std::string_view before, const Visit& visit) const;
  void walk_all(const Visit& visit) const;

  std::size_t size() const { return size_; }
  std::size_t pages() const { return pages_.size(); }

  // The map as it was when it was frozen, in pieces. A piece is a list of pages, each after its size.
  class Frozen {
   public:
    // Appends the next piece; false: there are no more.
    bool next(std::string& piece);

   private:
    friend class EntryMap;
    std::vector<std::shared_ptr<const std::string>> pages_;
    std::size_t next_ = 0;
  };
  Frozen freeze() const;
  // Adds the entries of a piece. They must be greater than all present ones; malformed.
  Result<> load(std::string_view piece);

 private:
  struct Border {
    InodeId directory;
    std::string name;
  };
  struct Key {
    InodeId directory;
    std::string_view name;
  };
  struct Less {
    using is_transparent = void;
    template <class A, class B>
    bool operator()(const A& a, const B& b) const {
      return a.directory != b.directory ? a.directory < b.directory
                                        : std::string_view(a.name) < std::string_view(b.name);
    }
  };
  struct Page {
    Cow<std::string> bytes;
    std::uint32_t number = 0;
  };
  using Pages = std::map<Border, Page, Less>;
  struct Record {
    Key key;
    InodeId inode;
    std::size_t end = 0;  // offset of the next record
  };
  // The position of a key in its page, or the one it would get.
  struct Spot {
    std::size_t offset = 0;
    std::size_t end = 0;  // of the record, if found
    bool found = false;
    InodeId inode;
  };

  static Record record_at(std::string_view page, std::size_t offset);
  static Spot spot(const std::string& page, const Key& key);
  Pages::iterator page_of(const Key& key);
  Pages::const_iterator page_of(const Key& key) const;
  Pages::iterator add_page(Border border, std::string bytes);
  void split(Pages::iterator page, std::size_t inserted, const Placed& placed);
  void join(Pages::iterator page, const Placed& placed);
  static void place(std::string_view records, std::uint32_t page, const Placed& placed);
  Result<> load_page(std::string_view bytes);

  Pages pages_;                        // never empty: the first border is before every key
  std::vector<Border> numbered_;       // by page number: the page's border
  std::vector<std::uint32_t> unused_;  // free page numbers
  std::size_t size_ = 0;
  Border last_loaded_;
};

}  // namespace gfs::master
