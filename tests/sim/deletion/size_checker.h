// SizeChecker: judges each file that leaves a directory with a size limit, by its own record of what was written when.
//
// Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "base/result.h"

namespace gfs::sim {

class SizeChecker {
 public:
  using Names = std::set<std::string>;

  explicit SizeChecker(std::uint64_t limit) : limit_(limit) {}

  // `bytes` excludes holes.
  void note_written(const std::string& name, std::uint64_t bytes);
  void note_removed(const std::string& name) { present_.erase(name); }
  // Judges the answer to an attempt to bring a file back.
  Result<> check_return(const std::string& name, bool admitted);

  bool fits(const Names& names) const { return bytes_of(names) <= limit_; }
  // `names` are the files that the directory has now.
  Result<> check(const Names& names);

  const Names& present() const { return present_; }
  std::uint64_t deletions() const { return deletions_; }

 private:
  struct Written {
    std::uint64_t order = 0, bytes = 0;
  };

  std::uint64_t bytes_of(const Names& names) const;
  // That of the newer one of a database and its log.
  std::uint64_t order_of(const std::string& name) const;

  const std::uint64_t limit_;
  std::map<std::string, Written> written_;
  Names present_;
  std::uint64_t writes_ = 0, deletions_ = 0;
};

}  // namespace gfs::sim
