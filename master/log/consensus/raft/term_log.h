// TermLog: the terms of a log's entries. Entries of one term follow each other, so it needs one row per term.
//
// An entry is identified by its index and term: two logs with the same term at an index are identical up to there.
// Entry 0, with term 0, stands for the empty log.
//
// Pure.
#pragma once

#include <cstdint>
#include <vector>

namespace gfs::master::raft {

class TermLog {
 public:
  // Creates a log whose entries up to `base` exist only in a checkpoint. `term` is the term of that entry.
  explicit TermLog(std::uint64_t base = 0, std::uint64_t term = 0) : base_(base), base_term_(term), last_(base) {}

  std::uint64_t base() const { return base_; }
  std::uint64_t last() const { return last_; }
  std::uint64_t last_term() const { return runs_.empty() ? base_term_ : runs_.back().term; }
  // Whether the term of this entry is known.
  bool has(std::uint64_t index) const { return index >= base_ && index <= last_; }
  // 0 for an entry that is not here.
  std::uint64_t term_at(std::uint64_t index) const;
  // The last entry that has the same term, up to `last`.
  std::uint64_t end_of_term(std::uint64_t index) const;
  // The last entry up to `index` whose term is at most `term`; the base if there is none.
  std::uint64_t last_up_to(std::uint64_t index, std::uint64_t term) const;

  // Adds entries of a term that is not below the last one.
  void append(std::uint64_t term, std::uint64_t count);
  // Drops the entries after `index`, which is not before the base.
  void cut(std::uint64_t index);
  // Entries up to `index` are only in a checkpoint from now on.
  void compact(std::uint64_t index);

  bool operator==(const TermLog&) const = default;

 private:
  struct Run {
    std::uint64_t first = 0, term = 0;
    bool operator==(const Run&) const = default;
  };

  std::uint64_t base_, base_term_, last_;
  std::vector<Run> runs_;  // ascending
};

}  // namespace gfs::master::raft
