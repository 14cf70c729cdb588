#include "client_cli/cli/transfer/destination.h"

#include <algorithm>
#include <unordered_set>

#include "client_cli/transfer/paths.h"

namespace gfs::cli {

using namespace transfer;

Result<std::string> path_in(const Destination& destination, const Named& source, bool several) {
  const std::string& path = destination.path;
  switch (destination.is) {
    case Destination::Is::missing:
      // As in cp, a missing target with a trailing slash is valid only if the source is a directory.
      if (several || (destination.slash && !source.directory)) {
        return fail(Code::not_found, "there is no directory {}", path);
      }
      return path;
    case Destination::Is::other:
      if (several || destination.slash) return fail(Code::not_a_directory, "{} is not a directory", path);
      return path;
    case Destination::Is::directory:
      break;
  }
  return source.directory && source.contents ? path : join(path, source.name);
}

bool may_merge(const Destination& destination, const Named& source) {
  return source.contents || destination.is == Destination::Is::directory;
}

bool may_overlap(std::span<const std::string> sources) {
  std::unordered_set<std::string_view> names;
  return sources.size() > 1 && std::ranges::any_of(sources, [&names](const std::string& source) {
           return source.ends_with('/') || source.ends_with('.') || !names.insert(base_name(source)).second;
         });
}

std::string without_dot(std::string_view text, bool& contents) {
  contents = text == "." || text.ends_with("/.");
  if (contents && text.size() > 1) text.remove_suffix(text == "/." ? 1 : 2);
  return std::string(text);
}

}  // namespace gfs::cli
