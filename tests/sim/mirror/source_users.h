// SourceUsers: changes the mirrored directory at random. A few names are reused all the time, so that operations collide.
//
// The first letter of a name tells what it holds: f a whole file (contents.h), l a log, t a file that is still being
// written, u a log without records, d a directory, and x a whole file, a directory or a link. InPlaceWriters has further files.
#pragma once

#include <map>

#include "tests/sim/mirror/sides.h"

namespace gfs::sim {

class SourceUsers {
 public:
  SourceUsers(Side& source, std::uint64_t seed) : source_(source), random_(seed) {}

  // Both run until `stopping` is set.
  Task<> change_tree();
  Task<> record();
  Task<> put(std::string path);
  // Returns the offset of the end of the record.
  Task<std::uint64_t> append(std::string path);

  std::uint64_t last_id() const { return last_id_; }

  bool stopping = false;
  Semaphore tree_turn{1};     // held during each change of the tree
  bool one_log = false;       // records go only to the log l0
  bool same_times = false;    // only events can tell some files apart, so the mirror must not miss any
  bool spare_chunks = false;  // no bytes are overwritten or truncated, so a restored master finds all its chunks intact
  std::map<std::uint64_t, client::Appended> acknowledged;  // by the id of the record
  std::uint64_t changes = 0;

 private:
  Task<> change();
  Task<> change_in_place(std::string path);
  Task<> write_and_rename();
  Task<> put_many();
  Task<> make_something(std::string path);
  Task<> rename(std::string from, std::string to);
  Task<> remove(std::string path);
  Task<> truncate_log();
  Task<> append_unframed();
  std::string directory();
  std::string path(char kind);
  client::Filesystem& filesystem() { return source_.admin(); }

  Side& source_;
  Random random_;
  std::uint64_t last_id_ = 0;
};

}  // namespace gfs::sim
