// Listing: an open directory. A position is the number of names before it, counting "." and "..".
//
// It holds one page. Of each earlier page it keeps the last name and a hash of every name, so that a name has the same
// position when its page is loaded again. Removals therefore skip nothing, and a name takes 8 bytes.
//
// Owned by Volume; one thread.
#pragma once

#include <functional>
#include <map>

#include "client_cli/mount/files/services.h"

namespace gfs::mount {

class Listing {
 public:
  // The request for the first page.
  static bus::MountList first_request(InodeId directory);
  Listing(Services& services, Node& directory, bus::MountList::Reply first);

  // As Volume::list(). `describe` returns the status of a node, with what this mount has not sent yet.
  Task<> list(std::uint64_t position, std::function<Status(Node&)> describe, std::function<bool(const Listed&)> take);
  InodeId directory() const { return directory_; }

 private:
  static constexpr std::uint64_t kDots = 2;

  struct Page {
    std::string after, last;
    std::vector<std::uint64_t> hashes;
    bool more = false;
  };
  // Loads the page that follows all known ones.
  Task<> load_next();
  // Loads the known page that has this position. Names that have been removed leave empty entries.
  Task<> load_again(std::uint64_t position);
  void note_page(std::string after);
  // Returns false if the name was refused.
  bool offer(std::uint64_t position, const std::function<Status(Node&)>& describe,
             const std::function<bool(const Listed&)>& take);
  std::uint64_t page_end() const { return page_begin_ + page_.entries.size(); }

  // Set once.
  Services& services_;
  const InodeId directory_;

  // State.
  bus::MountList::Reply page_;
  std::uint64_t page_begin_ = kDots;
  Instant loaded_;
  bool used_ = false;
  std::map<std::uint64_t, Page> pages_;  // by position
  std::uint64_t known_end_ = kDots;
};

}  // namespace gfs::mount
