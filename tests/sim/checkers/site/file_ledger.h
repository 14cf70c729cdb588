// FileLedger: the files whose put was acknowledged. Each must stay readable with its content, unless a restore or
// --recover-alone was allowed to lose it.
//
// Pure: time is an argument.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "base/time.h"

namespace gfs::sim {

// The content of the file with this number: up to 20 KiB.
Bytes file_content(std::uint64_t number);

class FileLedger {
 public:
  struct Entry {
    std::string path;
    std::uint64_t number = 0;
    Instant acknowledged{};
  };

  void add(Entry entry) { entries_.push_back(std::move(entry)); }
  // Files that are acknowledged in this period may be lost. It may end in the future.
  void allow_loss(Instant from, Instant to) { lossy_.emplace_back(from, to); }

  const std::vector<Entry>& entries() const { return entries_; }
  bool must_exist(const Entry& entry) const;
  // Judges the result of reading the whole file. Returns the violation, or an empty string.
  std::string check(const Entry& entry, const Result<Bytes>& read) const;

 private:
  std::vector<Entry> entries_;
  std::vector<std::pair<Instant, Instant>> lossy_;
};

}  // namespace gfs::sim
