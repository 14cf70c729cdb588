#include "master/files/events/event_patterns.h"

#include "base/name_patterns.h"
#include "master/files/events/event_filter.h"
#include "master/state/queues/group_rules.h"

namespace gfs::master {

Result<EventPatterns> EventPatterns::create(bus::GroupRules rules) {
  if (Result<> valid = check_rules(normalized(rules)); !valid) return fail(std::move(valid));
  EventPatterns patterns;
  patterns.rules_ = std::move(rules);
  return patterns;
}

bool EventPatterns::selects(std::string_view root, const bus::Event& event) const {
  if (event.kind == "epoch.began") return true;
  bool is_below = false;
  for (const std::string_view path : {std::string_view(event.path), std::string_view(event.target)}) {
    if (path.size() <= root.size() + 1 || !path.starts_with(root) || path[root.size()] != '/') continue;
    if (selects_path(path.substr(root.size() + 1))) return true;
    is_below = true;
  }
  if (is_below) return false;
  // The event is about the watched path itself, about a directory above it, or has no path.
  return rules_.match.empty() || is_of_tree(event.kind) ||
         (!event.path.empty() && selects_path(std::string_view(event.path).substr(event.path.rfind('/') + 1)));
}

bool EventPatterns::selects_path(std::string_view relative) const {
  while (true) {
    const std::size_t slash = relative.find('/');
    const std::string_view name = relative.substr(0, slash);
    const bool is_last = slash == relative.npos;
    const bool is_admitted = rules_.match.empty() ? !matches_any(rules_.exclude, name, rules_.ignore_case)
                             : is_last            ? admits_file(rules_, name)
                                                  : admits_directory(rules_, name);
    if (!is_admitted || is_last) return is_admitted;
    relative.remove_prefix(slash + 1);
  }
}

}  // namespace gfs::master
