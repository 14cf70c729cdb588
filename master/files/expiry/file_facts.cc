#include "master/files/expiry/file_facts.h"

#include <algorithm>

#include "base/mutant.h"
#include "bus/files/database_files.h"
#include "master/state/expiry/expirable.h"
#include "master/state/expiry/write_order.h"

namespace gfs::master {

std::vector<InodeId> family_of(const Namespace& names, InodeId name) {
  const InodeId directory = names.inode(name)->parent;
  std::vector<InodeId> family;
  const auto add = [&](std::string_view other) {
    const InodeId found = names.entries().find(directory, other);
    if (found.value != 0 && names.inode(names.resolve(found))->is_regular()) family.push_back(found);
  };
  const std::string own(entry_name(names, name)), main = main_file_of(own).value_or(own);
  add(main);
  if (family.empty() || MUTANT("database_expires_alone")) return {name};
  for (const std::string& companion : companions_of(main)) add(companion);
  return std::ranges::count(family, name) > 0 ? family : std::vector{name};
}

FileTimes times_of(const Namespace& names, const std::vector<InodeId>& family, const ExpiryRule& rule) {
  FileTimes newest{INT64_MIN, INT64_MIN};
  for (const InodeId name : family) {
    newest.ages_from = std::max(newest.ages_from, ages_from(names, name, rule));
    newest.order = std::max(newest.order, order_of(*names.inode(names.resolve(name))));
  }
  return newest;
}

std::uint64_t stored_bytes(const MasterState& state, InodeId name) { return state.names().whole(name).stored(); }

bool is_oversized(const MasterState& state, InodeId name, const ExpiryRule& rule) {
  return rule.is_too_large(stored_bytes(state, name));
}

}  // namespace gfs::master
