#include "master/state/expiry/expiry_rules.h"

#include "base/encoding/little_endian.h"
#include "base/map_lookup.h"

namespace gfs::master {

Result<> check_expiry(const ExpiryRule& rule) {
  constexpr WallMs kDayMs = 24ll * 3600 * 1000, kAgeMax = 36500 * kDayMs;
  constexpr std::uint64_t kBytesMax = 1ull << 62;
  if (rule.age < 0 || rule.age > kAgeMax)
    return fail(Code::invalid_argument, "an expiry time must be between 0 and {} days", kAgeMax / kDayMs);
  if (rule.bytes > kBytesMax) return fail(Code::invalid_argument, "an expiry size must be at most {} bytes", kBytesMax);
  return {};
}

const ExpiryRule* ExpiryRules::find(InodeId directory) const { return find_or_null(rules_, directory); }

ExpiryRule ExpiryRules::with_limits(InodeId directory, WallMs age, std::uint64_t bytes, WallMs now) const {
  const ExpiryRule* earlier = find(directory);
  return {age, bytes, earlier != nullptr && earlier->has_limit() ? earlier->since : now};
}

Result<> ExpiryRules::set(InodeId directory, ExpiryRule rule) {
  if (Result<> valid = check_expiry(rule); !valid) return valid;
  if (!rules_.contains(directory) && rules_.size() >= kMax)
    return fail(Code::too_large, "{} directories already have an expiry policy, which is the limit", kMax);
  rules_[directory] = rule;
  return {};
}

std::string ExpiryRules::freeze() const {
  std::string piece;
  for (const auto& [directory, rule] : rules_) {
    put(piece, directory.value);
    put(piece, static_cast<std::uint64_t>(rule.age));
    put(piece, rule.bytes);
    put(piece, static_cast<std::uint64_t>(rule.since));
  }
  return piece;
}

Result<> ExpiryRules::load(std::string_view piece) {
  ByteReader reader(piece);
  while (!reader.done()) {
    const InodeId directory{reader.u64()};
    const ExpiryRule rule{static_cast<WallMs>(reader.u64()), reader.u64(), static_cast<WallMs>(reader.u64())};
    if (reader.failed() || rule.since < 0 || rules_.contains(directory) || !set(directory, rule))
      return fail(Code::malformed, "the expiry policy of directory {} is damaged, or comes twice", directory);
  }
  return {};
}

std::string ExpiryRules::dump() const {
  std::string text;
  for (const auto& [directory, rule] : rules_)
    text += fmt::format("expiry {} {} {} {}\n", directory, rule.age, rule.bytes, rule.since);
  return text;
}

}  // namespace gfs::master
