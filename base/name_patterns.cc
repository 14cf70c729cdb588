#include "base/name_patterns.h"

#include <fnmatch.h>

#include <algorithm>
#include <clocale>

namespace gfs {

bool matches_any(const std::vector<std::string>& patterns, std::string_view name, bool ignore_case) {
  if (patterns.empty()) return false;
  static const auto kBytewise = newlocale(LC_ALL_MASK, "C", nullptr);
  auto* const before = uselocale(kBytewise);
  const bool matches =
      std::ranges::any_of(patterns, [text = std::string(name), ignore_case](const std::string& pattern) {
        return fnmatch(pattern.c_str(), text.c_str(), ignore_case ? FNM_CASEFOLD : 0) == 0;
      });
  uselocale(before);
  return matches;
}

}  // namespace gfs
