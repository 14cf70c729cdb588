// Listing: an open directory. A position is the number of names before it, counting "." and "..".
//
// It holds one page, and the name after which each earlier page began. So removing names during a listing skips none,
// and a large directory takes little memory.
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
  Task<> list(std::uint64_t position, std::function<Status(const Node&)> describe,
              std::function<bool(const Listed&)> take);

 private:
  static constexpr std::uint64_t kDots = 2;

  // Loads the page that begins at this position.
  Task<> load(std::uint64_t position);
  // Returns false if the name was refused.
  bool offer(std::uint64_t position, const std::function<Status(const Node&)>& describe,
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
  std::map<std::uint64_t, std::string> pages_{{kDots, ""}};  // by position: the name before it
};

}  // namespace gfs::mount
