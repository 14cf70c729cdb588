// DiskTree: the blocking operations of a Target on this machine. Target describes them.
//
// By itself it takes whole paths and has no trash, as `get` needs it. mirror::MirrorDisk adds a top and a trash. Used by
// one thread at a time.
#pragma once

#include <atomic>
#include <deque>
#include <functional>

#include "base/disk/disk_workers.h"
#include "client_cli/transfer/local/local_files.h"
#include "client_cli/transfer/target/sparse_file.h"

namespace gfs::transfer {

// Calls `next` with the value of a result, or passes its error on.
template <class T, class Next>
auto if_ok(Result<T> result, Next next) {
  if constexpr (std::is_void_v<T>) {
    return result ? next() : fail(std::move(result));
  } else {
    return result ? next(*result) : fail(std::move(result));
  }
}

// Makes a directory of this user writable. If that fails, the next change in the directory reports the error.
void open_directory(const std::string& path);

struct Clocks {
  WallMs wall = 0, since_boot = 0;
};

class DiskTree {
 public:
  explicit DiskTree(Stop stop = {}) : stop_(std::move(stop)) {}
  virtual ~DiskTree() = default;

  Result<std::optional<Entry>> find(const std::string& name) const;
  Result<Page> list(const std::string& directory, const std::string& after);
  Result<std::uint64_t> count_files(const std::string& directory) const;
  virtual Result<Xattrs> xattrs(const std::string& name) const;

  virtual Result<Target::Identity> identify() { return {}; }
  virtual Result<> prepare() { return {}; }
  virtual bus::Attributes storable(const Entry& entry) const { return entry.attributes; }

  Result<std::shared_ptr<SparseFile>> open(const std::string& name, bool write);
  Result<> write(const std::shared_ptr<SparseFile>& file, std::uint64_t offset, const Bytes& bytes);
  Result<std::shared_ptr<NewLocalFile>> create(const NewFile::Settings& settings) const;
  Result<> finish(const std::shared_ptr<NewLocalFile>& file);
  // Syncs the finished files and gives them their names. Returns the paths that failed.
  std::vector<std::pair<std::string, Error>> publish() { return arrivals_.appear(); }
  virtual Result<std::vector<Result<>>> store(const std::vector<Filesystem::SmallFile>& files, Clocks now);
  Result<> make_directory(const Target::NewDirectory& directory);
  Result<> make_link(const Entry& link, bool replace);
  virtual Result<> set_attributes(const Entry& entry);
  Result<> set_xattr(const std::string& name, const std::string& key, const std::optional<std::string>& value);
  virtual Result<> set_incomplete(const std::string& /*name*/, bool /*incomplete*/) { return {}; }

  virtual Result<> rename(const std::string& from, const std::string& to);
  virtual Result<> replace(const std::string& from, const std::string& to, Replacement how, Clocks now);
  Result<> retire(const std::string& name, Replacement how, Clocks now);
  Result<std::uint64_t> clone(const std::string& from, const std::string& to);
  Result<> link(const std::string& from, const std::string& to);
  virtual Result<> remove(const std::string& name, Clocks /*now*/) { return discard(name); }
  Result<> discard(const std::string& name) const;
  virtual Result<std::uint64_t> make_room(std::uint64_t /*bytes*/) { return UINT64_MAX; }
  virtual Result<std::uint64_t> trashed_bytes() { return 0; }
  virtual Result<> sync(Clocks /*now*/) { return {}; }
  // May be called on any thread.
  void distrust_cache() { distrusts_cache_ = true; }

 protected:
  virtual Result<std::string> path(const std::string& name) const { return name; }
  virtual Entry describe(std::string name, Node node, const std::string& path) const;
  // Whether the name belongs to the target itself. Listings from above leave out what is below such a name.
  virtual bool is_own(std::string_view /*name*/) const { return false; }
  // Called before a file is replaced.
  virtual void keep_replaced(const std::string& /*name*/, Replacement /*how*/, Clocks /*now*/) {}
  // Moves a similar earlier version of `name` to `to`. Returns false if there is none.
  virtual bool take_similar(const std::string& /*name*/, const std::string& /*to*/) { return false; }
  // Deletes something from the trash. Returns false if it is empty.
  virtual bool purge_oldest() { return false; }

  // Called when a directory moves.
  void forget_listing() { listing_.reset(); }
  // Makes a change that needs about this many bytes, and repeats it while the trash can give more space.
  Result<> with_room(const std::string& name, std::uint64_t bytes,
                     const std::function<Result<>(const std::string& path)>& change);

 private:
  // A listing that may be continued. Opening it again would read its directories again.
  struct Listing {
    std::string directory, after;
    Tree cursor;
    std::shared_ptr<std::vector<Page::Unreadable>> unreadable;  // since the last page
    std::deque<Entry> ahead = {};
  };
  Result<Listing> start_listing(const std::string& directory, const std::string& after) const;

  std::atomic<bool> distrusts_cache_ = false;
  const Stop stop_;
  LocalArrivals arrivals_;
  std::optional<Listing> listing_;
};

// Returns the tree as a Target. `worker` has a single thread, so no other operation can come between the check of a path
// and its use. The target stops it in the end. Without a worker, each call blocks the executor's thread.
std::unique_ptr<Target> disk_target(Executor& executor, std::shared_ptr<DiskTree> tree,
                                    std::shared_ptr<DiskWorkers> worker = {});

}  // namespace gfs::transfer
