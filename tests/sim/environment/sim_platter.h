// SimPlatter: the files of a simulated disk in two states: what processes see now, and what a power cut would leave.
//
//   bytes:  pages as they are now            + the old content of each page written since the last good sync
//   names:  the tree as it is now            + the tree on the platter, and the changes not yet carried over to it
//
// The rule: synced data is in both. A power cut picks, by the seed, one of the states that the promises of
// base/disk/disk.h allow, and makes it the present. It loses as much as they permit.
//
// There is no clock here and no operation gets an injected error: tests/sim/environment/sim_disk.h adds both.
// One thread. Ordered containers only.
#pragma once

#include <boost/container/flat_map.hpp>
#include <boost/container/flat_set.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/disk/disk.h"
#include "base/random.h"
#include "base/result.h"
#include "tests/sim/environment/sim_page.h"

namespace gfs {

// The bytes of one file. Cloned files and the old content of changed pages share their bytes with the live pages.
class SimFileData {
 public:
  static constexpr std::uint64_t kPage = SimPage::kSize;
  static constexpr std::uint64_t kSector = 512;

  std::uint64_t size() const { return size_; }
  std::uint64_t allocated() const { return allocated_; }
  // How much such a write would add to allocated().
  std::uint64_t growth(std::uint64_t offset, std::uint64_t size) const;

  std::string read(std::uint64_t offset, std::uint64_t size) const;
  // What the platter has, after the pages that a sync would write have been written.
  std::string read_stored(std::uint64_t offset, std::uint64_t size) const;
  void write(std::uint64_t offset, std::string_view bytes);
  // Records that a direct write has removed these bytes from the page cache, or that a buffered read has loaded them.
  void set_cached(std::uint64_t offset, std::uint64_t size, bool cached);
  // Returns the size of the pages in this range that are not in the page cache.
  std::uint64_t uncached(std::uint64_t offset, std::uint64_t size) const;
  // As write(0, source.read(0, size)) into an empty file, without a copy of the bytes.
  void share(const SimFileData& source, std::uint64_t size);
  void truncate(std::uint64_t size);
  // Zeroes a range within the file, and frees the pages that it covers.
  void punch(std::uint64_t offset, std::uint64_t size);
  std::vector<bool> holes(std::uint64_t unit) const;
  void sync();
  // Marks some pages as clean without writing them: later syncs do not write them either.
  void sync_failed(Random& random);
  void power_cut(Random& random);
  // False where nothing is stored.
  bool flip_bit(std::uint64_t offset, unsigned bit);
  // The same on the platter alone: if the page is cached, read() gives the old byte until a power cut.
  bool rot_bit(std::uint64_t offset, unsigned bit);

 private:
  using Pages = boost::container::flat_map<std::uint64_t, SimPage>;  // a third of the memory of a std::map

  void save(std::uint64_t number);
  void resize(SimPage& page, std::uint64_t size);
  void cut_pages(std::uint64_t size);

  Pages pages_;
  std::uint64_t size_ = 0;
  std::uint64_t allocated_ = 0;
  Pages saved_;      // the old content of pages that changed since the last good sync
  Pages abandoned_;  // the same for pages that a failed sync marked as clean
  std::uint64_t saved_size_ = 0;
  boost::container::flat_set<std::uint64_t> uncached_;  // pages that were written directly, and not loaded since
  std::map<std::uint64_t, std::uint8_t> rotten_;        // by offset: bits that differ between platter and memory
};

class SimPlatter {
 public:
  // The operations on one file that fail with io_error.
  struct Errors {
    bool read = false, write = false, sync = false;
  };
  struct Node;
  using NodePointer = std::shared_ptr<Node>;
  struct Node {
    bool is_directory = false;
    SimFileData data;
    std::map<std::string, NodePointer> now;      // of a directory
    std::map<std::string, NodePointer> durable;  // of a directory
    bool linked = true;                          // it has a name, so it counts as used space
    std::uint64_t settled = 0;                   // number of the last power cut that it went through
    std::uint64_t dirty = 0;                     // buffered bytes that have not yet cost the device any time
    Errors errors;
  };

  SimPlatter();

  Result<NodePointer> find(const std::string& path) const;
  Result<NodePointer> open(const std::string& path, Disk::Mode mode);
  Result<std::vector<Disk::Entry>> list(const std::string& path) const;
  Result<> make_directories(const std::string& path);
  Result<> rename(const std::string& source, const std::string& target);
  // `part`: the target gets only some of the bytes.
  Result<> clone(const std::string& source, const std::string& target, bool part, Random& random);
  Result<> remove(const std::string& path);
  Result<> sync_directory(const std::string& path);
  // After no_space a part of the bytes may be in the file, as on a real disk.
  Result<> write(Node& node, std::uint64_t offset, std::string_view bytes, Random& random);
  Result<> truncate(Node& node, std::uint64_t size);
  void punch(Node& node, std::uint64_t offset, std::uint64_t size);
  // Replaces all bytes of a file, durably and regardless of the capacity.
  void set_content(Node& node, std::string_view bytes);

  void power_cut(Random& random);

  // All files as processes see them now, by path. Empty directories are left out.
  using Image = std::map<std::string, SimFileData>;
  Image image() const;
  // Everything is as in the image, and durable. No process has a file open.
  void restore(const Image& image);

  void set_capacity(std::uint64_t bytes) { capacity_ = bytes; }
  std::uint64_t capacity() const { return capacity_; }
  std::uint64_t used() const { return used_; }
  // Calls visit for each plain file, in the order of paths.
  void walk(const std::function<void(const std::string& path, Node& node)>& visit) const;

 private:
  // A change of names that is not durable yet. A rename is one change of two names.
  struct Change {
    struct Name {
      NodePointer directory;
      std::string name;
    };
    NodePointer what;
    std::optional<Name> removed;
    std::optional<Name> set;
    void apply() const;
    bool touches(const std::vector<const Node*>& directories) const;
  };
  struct Place {
    NodePointer directory;
    std::string name;
  };

  Result<Place> place(const std::string& path) const;
  void link(const NodePointer& directory, const std::string& name, const NodePointer& node);
  void unlinked(Node& node);
  // Calls put(size) if the disk has space for so many bytes; else it may do so for fewer, and answers no_space.
  template <class Put>
  Result<> store(Node& node, std::uint64_t offset, std::uint64_t size, Random& random, Put put);

  NodePointer root_;
  std::vector<Change> changes_;
  std::uint64_t capacity_ = std::uint64_t{1} << 40;
  std::uint64_t used_ = 0;
  std::uint64_t cuts_ = 0;
};

}  // namespace gfs
