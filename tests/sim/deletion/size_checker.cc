#include "tests/sim/deletion/size_checker.h"

#include <algorithm>

namespace gfs::sim {

namespace {

std::string partner_of(const std::string& name) {
  return name.ends_with("-wal") ? name.substr(0, name.size() - 4) : name + "-wal";
}

}  // namespace

void SizeChecker::note_written(const std::string& name, std::uint64_t bytes) {
  written_[name] = {++writes_, bytes};
  present_.insert(name);
}

Result<> SizeChecker::check_return(const std::string& name, bool admitted) {
  Names newer = present_;
  std::erase_if(newer, [&](const std::string& other) { return order_of(other) < order_of(name); });
  newer.insert(name);
  if (admitted != fits(newer))
    return fail(Code::internal, "rule 1: {} was wrongly {}", name, admitted ? "brought back" : "refused");
  if (admitted) present_.insert(name);
  return {};
}

Result<> SizeChecker::check(const Names& names) {
  present_.insert(names.begin(), names.end());
  for (const std::string& gone : present_) {
    if (names.contains(gone)) continue;
    ++deletions_;
    if (names.contains(partner_of(gone)))
      return fail(Code::internal, "rule 5: {} has expired without {}", gone, partner_of(gone));
    for (const std::string& kept : names) {
      if (order_of(kept) < order_of(gone) && written_.at(kept).bytes > 0)
        return fail(Code::internal, "rule 1 or 3: {} has expired before the older {}", gone, kept);
    }
    Names not_older = present_;
    std::erase_if(not_older, [&](const std::string& other) { return order_of(other) < order_of(gone); });
    if (fits(not_older)) return fail(Code::internal, "rule 2: {} has expired although it fits", gone);
  }
  present_ = names;
  return {};
}

std::uint64_t SizeChecker::bytes_of(const Names& names) const {
  std::uint64_t bytes = 0;
  for (const std::string& name : names) bytes += written_.at(name).bytes;
  return bytes;
}

std::uint64_t SizeChecker::order_of(const std::string& name) const {
  return std::max(written_.at(name).order,
                  present_.contains(partner_of(name)) ? written_.at(partner_of(name)).order : 0);
}

}  // namespace gfs::sim
