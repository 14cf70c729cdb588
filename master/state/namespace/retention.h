// Retention: the retention policies of appended files, and the offsets at which trimmed files now begin.
//
// A policy is set on a file, or on a directory for everything below it. Whole chunks are deleted from the start of a
// file, and offsets do not change. The master does not know when each record was appended. It uses marks instead, which
// record how many chunks were sealed at a given time.
//
// Pure: part of the state that the log rebuilds. Owned by Namespace, which knows the tree.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/id.h"
#include "base/result.h"
#include "base/time.h"

namespace gfs::master {

class Retention {
 public:
  static constexpr std::size_t kRulesMax = 10'000;
  static constexpr std::size_t kMarksMax = 64;  // of a file
  static constexpr WallMs kAgeMax = 3650ll * 24 * 3600 * 1000;
  static constexpr std::uint64_t kSizeMax = 1ull << 62;

  // Data may be deleted if it is older than `age`, or precedes the last `bytes`. A value of 0 disables that limit.
  struct Rule {
    WallMs age = 0;
    std::uint64_t bytes = 0;
    bool operator==(const Rule&) const = default;
  };
  // At `time`, all chunks before the index `chunks` were sealed.
  struct Mark {
    std::uint32_t chunks = 0;
    WallMs time = 0;
    bool operator==(const Mark&) const = default;
  };

  // nullptr: there is no rule on the file or directory itself.
  const Rule* rule(InodeId inode) const;
  const std::map<InodeId, Rule>& rules() const { return rules_; }
  // too_large: kRulesMax rules are set already.
  Result<> set_rule(InodeId inode, Rule rule);
  void remove_rule(InodeId inode) { rules_.erase(inode); }

  // The first byte that the file still has.
  std::uint64_t begin(InodeId file) const;
  const std::vector<Mark>& marks(InodeId file) const;
  void set_begin(InodeId file, std::uint64_t begin);
  // The total size of the gaps in the chunks that have expired since log level 6. A `begin` of 0 resets it.
  std::uint64_t expired_gaps(InodeId file) const;
  void add_expired_gaps(InodeId file, std::uint64_t bytes);
  // Adds a mark. At kMarksMax, every second mark is dropped, which can only delay the deletion of a chunk.
  void mark(InodeId file, Mark mark);
  // Called when the file is truncated to this many chunks.
  void cut(InodeId file, std::uint32_t chunks);

  // Called when the file or directory is deleted.
  void erase(InodeId inode);

  // Empty if there is nothing to keep.
  std::string freeze() const;
  // Loads the result of freeze(). May fail with malformed.
  Result<> load(std::string_view piece);
  // The expired gaps have their own piece, which is loaded afterwards: rows of {file u64, bytes u64}.
  std::string freeze_gaps() const;
  Result<> load_gaps(std::string_view piece);
  // True if `exists` holds for everything with a rule, and `may_begin` for every file with a row and where it begins.
  template <class Exists, class MayBegin>
  bool all(Exists exists, MayBegin may_begin) const {
    for (const auto& [inode, rule] : rules_) {
      if (!exists(inode)) return false;
    }
    for (const auto& [file, head] : heads_) {
      if (!may_begin(file, head.begin)) return false;
    }
    return true;
  }
  std::string dump() const;

 private:
  struct Head {
    std::uint64_t begin = 0;
    std::uint64_t gaps = 0;   // before `begin`
    std::vector<Mark> marks;  // ascending in both fields
    bool empty() const { return begin == 0 && marks.empty(); }
  };

  std::map<InodeId, Rule> rules_;
  std::map<InodeId, Head> heads_;  // none is empty
};

// invalid_argument for a value out of range.
Result<> check_rule(const Retention::Rule& rule);

}  // namespace gfs::master
