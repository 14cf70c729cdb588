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

namespace {

std::string describe_wrong_content(std::uint64_t number, std::string_view read) {
  const Bytes written = file_content(number);
  const auto equal = static_cast<std::size_t>(std::ranges::mismatch(read, written.view()).in1 - read.begin());
  return fmt::format("has the wrong content ({} bytes of {}, with {:?} at byte {})", read.size(), written.size(),
                     read.substr(equal, 24), equal);
}

}  // namespace

bool FileLedger::must_exist(const Entry& entry) const {
  return std::ranges::none_of(lossy_, [&entry](const auto& period) {
    return period.first <= entry.acknowledged && entry.acknowledged <= period.second;
  });
}

std::string FileLedger::check(const Entry& entry, const Result<Bytes>& read) const {
  if (read ? read->view() == file_content(entry.number).view() : !must_exist(entry)) return {};
  return fmt::format(
      "{}, acknowledged at {:.1f} s, {}", entry.path, to_seconds(entry.acknowledged.time_since_epoch()),
      read ? describe_wrong_content(entry.number, read->view()) : "cannot be read: " + read.error().text());
}

}  // namespace gfs::sim
