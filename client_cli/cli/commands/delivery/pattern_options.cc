#include "client_cli/cli/commands/delivery/pattern_options.h"

#include <algorithm>

namespace gfs::cli {

namespace {

// A comma in brackets or after a backslash is deliberate. A list in braces is refused elsewhere.
bool looks_like_list(std::string_view pattern) {
  for (std::size_t at = 0; at < pattern.size() && pattern[at] != '{'; ++at) {
    if (pattern[at] == ',') return true;
    if (pattern[at] == '\\') {
      ++at;
    } else if (const std::size_t end = pattern.find(']', at + 2); pattern[at] == '[' && end != pattern.npos) {
      at = end;
    }
  }
  return false;
}

}  // namespace

Result<bus::GroupRules> pattern_options(Session& session, const Arguments& arguments) {
  bus::GroupRules rules{arguments.values("match"), arguments.values("exclude"), arguments.has("ignore-case")};
  if (std::ranges::count(rules.match, "") > 0) return fail(Code::invalid_argument, "--match: no pattern");
  for (const std::string_view option : {"match", "exclude"}) {
    for (const std::string& pattern : arguments.values(option)) {
      if (!looks_like_list(pattern)) continue;
      session.warn(
          fmt::format("--{0} {1} is one pattern, not a list; repeat --{0} for each pattern, or write [,] for a "
                      "comma in a name",
                      option, pattern));
    }
  }
  return rules;
}

}  // namespace gfs::cli
