#include "client_cli/cli/session/expansion.h"

#include <algorithm>

#include "base/text.h"
#include "client_cli/cli/session/patterns.h"
#include "client_cli/transfer/paths.h"

namespace gfs::cli {

namespace {

// "/a//b*/" -> "a", "b*"
std::vector<std::string_view> components_of(std::string_view pattern) {
  std::vector<std::string_view> components;
  std::ranges::remove_copy(split_at(pattern, '/'), std::back_inserter(components), std::string_view());
  return components;
}

std::string below_directory(const std::string& directory, std::string_view name) {
  return directory.empty() ? std::string(name) : transfer::join(directory, name);
}

class Search {
 public:
  Search(std::string_view pattern, const Expansion& by)
      : pattern_(pattern), by_(by), components_(components_of(pattern)) {}

  // Adds the paths below `directory` that match the components from `at` on.
  Result<> find(std::string directory, std::size_t at) {
    const bool asked = at < components_.size() && !is_pattern(components_[at]);
    while (at < components_.size() && !is_pattern(components_[at]))
      directory = below_directory(directory, literal_start(components_[at++]));
    if (at < components_.size()) return find_in(directory, at);
    if (asked) {
      Result<bool> there = by_.exists(directory);
      if (!there) return fail(std::move(there));
      if (!*there) return {};
    }
    return add(std::move(directory));
  }

  std::vector<std::string> found;

 private:
  Result<> find_in(const std::string& directory, std::size_t at) {
    if (++listed_ > by_.directories_max) return too_many(by_.directories_max, "directories to look into");
    const std::string_view component = components_[at];
    const bool any_depth = component == "**", last = at + 1 == components_.size();
    std::vector<std::string> deeper;
    Result<> added;
    auto visit = [&](const NameFound& one) {
      const bool hidden = one.name.starts_with('.') && !component.starts_with('.');
      if (hidden || !fits(component, one.name)) return true;
      const bool leads_on = one.directory && (any_depth || !last);
      if (leads_on) deeper.push_back(one.name);
      if (deeper.size() > by_.names_max) added = too_many(by_.names_max, "directories");
      if (last && (one.directory || !pattern_.ends_with('/'))) added = add(below_directory(directory, one.name));
      return added.has_value();
    };
    if (any_depth && !last) {
      Result<> here = find(directory, at + 1);
      if (!here) return here;
    }
    Result<> seen = by_.list(directory, literal_start(component), visit);
    if (!seen || !added) return seen ? std::move(added) : std::move(seen);
    for (const std::string& name : deeper) {
      Result<> below = find(below_directory(directory, name), any_depth ? at : at + 1);
      if (!below) return below;
    }
    return {};
  }

  Result<> add(std::string path) {
    if (found.size() == by_.names_max) return too_many(by_.names_max, "names");
    found.push_back(std::move(path));
    return {};
  }

  Result<> too_many(std::size_t limit, std::string_view what) const {
    return fail(Code::too_large, "{} matches more than {} {}; use a narrower pattern, or a directory with -r", pattern_,
                limit, what);
  }

  const std::string_view pattern_;
  const Expansion& by_;
  const std::vector<std::string_view> components_;
  std::size_t listed_ = 0;
};

}  // namespace

Result<std::vector<std::string>> expand(std::string_view pattern, const Expansion& by) {
  Search search(pattern, by);
  Result<> done = search.find(pattern.starts_with('/') ? "/" : "", 0);
  if (!done) return fail(std::move(done));
  if (search.found.empty())
    return with_advice("run `ls` on the directory to check the pattern",
                       fail(Code::not_found, "nothing matches the pattern {}", pattern));
  std::ranges::sort(search.found);
  search.found.erase(std::unique(search.found.begin(), search.found.end()), search.found.end());
  return std::move(search.found);
}

}  // namespace gfs::cli
