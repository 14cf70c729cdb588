#include "tests/sim/checkers/site/file_ledger.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/random.h"

namespace gfs::sim {

Bytes file_content(std::uint64_t number) {
  Random random(number);
  const std::uint64_t size = random.between(1, 20 << 10);
  std::string content;
  while (content.size() < size) content += fmt::format("{} at {};", number, content.size());
  content.resize(size);
  return Bytes::of(std::move(content));
}

bool FileLedger::must_exist(const Entry& entry) const {
  return std::ranges::none_of(lossy_, [&entry](const auto& period) {
    return period.first <= entry.acknowledged && entry.acknowledged <= period.second;
  });
}

std::string FileLedger::check(const Entry& entry, const Result<Bytes>& read) const {
  if (read ? read->view() == file_content(entry.number).view() : !must_exist(entry)) return {};
  return fmt::format("{}, acknowledged at {:.1f} s, {}", entry.path, to_seconds(entry.acknowledged.time_since_epoch()),
                     read ? "has the wrong content" : "cannot be read: " + read.error().text());
}

}  // namespace gfs::sim
