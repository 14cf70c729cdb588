#include "master/state/queues/group_rules.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/name_patterns.h"
#include "base/units.h"
#include "master/state/namespace/path.h"

namespace gfs::master {
namespace {

Result<> check_match_pattern(std::string_view pattern) {
  if (pattern.size() > kComponentMax || pattern.contains('\0'))
    return fail(Code::invalid_argument, "a pattern has at most {} bytes, and no NUL", kComponentMax);
  if (pattern.contains('/'))
    return fail(Code::invalid_argument, "the pattern {} has a slash, but is compared with file names, not paths",
                pattern);
  if (pattern.starts_with('.'))
    return fail(Code::invalid_argument, "the pattern {} begins with a dot, and such names are never jobs", pattern);
  if (const std::size_t brace = pattern.find('{'); brace != pattern.npos && pattern.find(',', brace) != pattern.npos)
    return fail(Code::invalid_argument, "the pattern {} has a list in braces, but only *, ? and [] are supported",
                pattern);
  return {};
}

}  // namespace

bool admits_directory(const GroupRules& rules, std::string_view name) {
  return !name.starts_with('.') && !matches_any(rules.exclude, name, rules.ignore_case);
}

bool admits_file(const GroupRules& rules, std::string_view name) {
  return admits_directory(rules, name) && (rules.match.empty() || matches_any(rules.match, name, rules.ignore_case));
}

GroupRules rules_of_pattern(const std::string& match) { return match.empty() ? GroupRules() : GroupRules{{match}}; }

GroupRules normalized(GroupRules rules) {
  std::erase_if(rules.exclude,
                [](const std::string& one) { return one.starts_with('.') && !one.contains('/'); });  // always left out
  for (std::vector<std::string>* patterns : {&rules.match, &rules.exclude}) {
    std::ranges::sort(*patterns);
    patterns->erase(std::ranges::unique(*patterns).begin(), patterns->end());
  }
  return rules;
}

Result<> check_rules(const GroupRules& rules) {
  for (const std::vector<std::string>* patterns : {&rules.match, &rules.exclude}) {
    if (patterns->size() > GroupRules::kPatternsMax)
      return fail(Code::invalid_argument, "a group has at most {} patterns of each kind", GroupRules::kPatternsMax);
    for (const std::string& pattern : *patterns) {
      if (pattern.empty()) return fail(Code::invalid_argument, "a pattern must not be empty");
      if (Result<> valid = check_match_pattern(pattern); !valid) return valid;
    }
  }
  if (rules.settle_ms != 0 &&
      (rules.settle_ms < GroupRules::kSettleMinMs || rules.settle_ms > GroupRules::kSettleMaxMs))
    return fail(Code::invalid_argument, "the settle time must be from a second to a day");
  return {};
}

std::string rules_text(const GroupRules& rules) {
  std::string text = "all files";
  if (!rules.match.empty()) text = fmt::format("the pattern {}", fmt::join(rules.match, " or "));
  if (!rules.exclude.empty()) text += fmt::format(" except {}", fmt::join(rules.exclude, " and "));
  if (rules.ignore_case) text += ", ignoring case";
  if (rules.settle_ms > 0)
    text += ", with a settle time of " + format_duration(std::chrono::milliseconds(rules.settle_ms));
  return text;
}

void put_rules(std::string& row, const GroupRules& rules) {
  for (const std::vector<std::string>* patterns : {&rules.match, &rules.exclude}) {
    put(row, static_cast<std::uint8_t>(patterns->size()));
    for (const std::string& pattern : *patterns) put_text(row, pattern);
  }
  put(row, static_cast<std::uint8_t>(rules.ignore_case));
  put(row, rules.settle_ms);
}

GroupRules take_rules(ByteReader& row) {
  GroupRules rules;
  for (std::vector<std::string>* patterns : {&rules.match, &rules.exclude}) {
    for (int left = row.u8(); left > 0; --left) patterns->emplace_back(row.text());
  }
  rules.ignore_case = row.u8() != 0;
  rules.settle_ms = row.u32();
  return rules;
}

}  // namespace gfs::master
