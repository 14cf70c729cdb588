// DiskTree: the blocking operations of a mirror on a directory of this machine.
//
// No operation follows a symbolic link below the top, so a link that was copied from the source cannot redirect a later
// write. Removed entries stay in the directory kTrashName for three days. Used by one thread at a time.
#pragma once

#include <deque>

#include "client_cli/client/mirror/tree.h"

namespace gfs::mirror {

// An open file descriptor, with its path for error messages.
class Descriptor {
 public:
  Descriptor(int number, std::string path) : number_(number), path_(std::move(path)) {}
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;
  ~Descriptor();

  Result<std::uint64_t> size() const;
  Result<Bytes> read(std::uint64_t offset, std::uint64_t size) const;
  Result<std::vector<std::uint64_t>> hashes(std::uint64_t offset, std::uint64_t size) const;
  Result<> write(std::uint64_t offset, std::string_view bytes) const;
  Result<> resize(std::uint64_t size) const;
  Result<> sync() const;
  Result<> sync_file_system() const;
  Result<> copy_to(const Descriptor& other) const;

 private:
  const int number_;
  const std::string path_;
};

// Target describes these functions.
class DiskTree {
 public:
  explicit DiskTree(std::string top) : top_(std::move(top)) {}

  const std::string& top() const { return top_; }
  Result<std::optional<Entry>> find(const std::string& name) const;
  Result<Page> list(const std::string& directory, const std::string& after);
  Result<std::uint64_t> count_files(const std::string& directory) const;

  Result<> prepare() const;
  Result<std::shared_ptr<Descriptor>> open(const std::string& name, bool write) const;
  std::vector<Result<>> store(const std::vector<Filesystem::SmallFile>& files) const;
  Result<> make_directory(const std::string& name) const;
  Result<> make_link(const Entry& link) const;
  Result<> set_attributes(const Entry& entry) const;
  Result<> rename(const std::string& from, const std::string& to);
  Result<> clone(const std::string& from, const std::string& to) const;
  Result<> remove(const std::string& name, WallMs now);
  Result<> discard(const std::string& name) const;
  // Also deletes the expired entries of the trash.
  Result<> sync(WallMs now) const;

 private:
  // A listing that may be continued. Opening it again would read its directories again.
  struct Listing {
    std::string directory, after;
    transfer::Tree cursor;
    std::deque<Entry> ahead = {};
  };

  // Returns the path of a name, after checking that its ancestors are directories.
  Result<std::string> path(const std::string& name) const;
  Result<Listing> start_listing(const std::string& directory, const std::string& after) const;

  const std::string top_;
  std::optional<Listing> listing_;
};

}  // namespace gfs::mirror
