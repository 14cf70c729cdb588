// DirectoryPolicies: the rules that were set on single directories.
//
// A rule holds for everything below its directory, unless a directory further down has its own value for it. Quotas do
// not replace each other: all quotas on the way up to the root apply.
//
// Pure: part of the state that the log rebuilds. Owned by Namespace, which knows the tree.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "base/id.h"
#include "base/result.h"
#include "bus/messages/types.h"

namespace gfs::master {

class DirectoryPolicies {
 public:
  static constexpr std::size_t kMax = 10000;
  // The quota of `limited` has no room for this many bytes or names in `directory`.
  struct Refusal {
    InodeId directory, limited;
    bool of_names = false;
    std::uint64_t wanted = 0;
    InodeId file = {};  // that could not grow
  };
  using Refused = std::function<void(const Refusal&)>;

  // nullptr: the directory has no rules of its own.
  const bus::Policy* find(InodeId directory) const;
  // Sets the fields of `change` that are not kKeep. too_large: kMax directories have rules already.
  Result<> change(InodeId directory, const bus::Policy& change);
  void erase(InodeId directory) { policies_.erase(directory); }
  bool empty() const { return policies_.empty(); }

  std::string freeze() const;
  // Adds what freeze() returned; malformed.
  Result<> load(std::string_view piece);
  // True if `exists` holds for every directory with rules.
  template <class Exists>
  bool all(Exists exists) const {
    for (const auto& [directory, policy] : policies_) {
      if (!exists(directory)) return false;
    }
    return true;
  }
  std::string dump() const;

  Refused on_refusal;  // may be empty; not part of the state

 private:
  std::map<InodeId, bus::Policy> policies_;
};

// invalid_argument, naming the rule, for a value out of range.
Result<> check_policy(const bus::Policy& policy);

}  // namespace gfs::master
