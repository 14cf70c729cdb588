// ExpiryRules: the limits of age and size that were set on directories (setpolicy --expire).
//
// Pure: part of the state that the log rebuilds.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/id.h"
#include "base/result.h"
#include "base/time.h"

namespace gfs::master {

// A rule without limits exempts its directory from the rule above it.
struct ExpiryRule {
  WallMs age = 0;           // 0: no such limit
  std::uint64_t bytes = 0;  // 0: no such limit
  WallMs since = 0;         // the master's time from which files without a write time age
  bool operator==(const ExpiryRule&) const = default;

  bool has_limit() const { return age > 0 || bytes > 0; }
  bool is_too_old(WallMs from, WallMs now) const { return age > 0 && now - from >= age; }
  bool is_too_large(std::uint64_t used) const { return bytes > 0 && used > bytes; }
};

class ExpiryRules {
 public:
  static constexpr std::size_t kMax = 10'000;

  const std::map<InodeId, ExpiryRule>& all() const { return rules_; }
  // nullptr: the directory has no rule of its own.
  const ExpiryRule* find(InodeId directory) const;
  // The rule that the directory would have if it got these limits now.
  ExpiryRule with_limits(InodeId directory, WallMs age, std::uint64_t bytes, WallMs now) const;
  // invalid_argument, too_large.
  Result<> set(InodeId directory, ExpiryRule rule);
  void erase(InodeId directory) { rules_.erase(directory); }

  // Empty if there is no rule.
  std::string freeze() const;
  // Loads what freeze() returned; malformed.
  Result<> load(std::string_view piece);
  std::string dump() const;

 private:
  std::map<InodeId, ExpiryRule> rules_;
};

// invalid_argument if a limit is out of range.
Result<> check_expiry(const ExpiryRule& rule);

}  // namespace gfs::master
