#include "client_cli/client/mirror/state/names.h"

#include <algorithm>
#include <ranges>

#include "base/encoding/hash64.h"
#include "base/fetch_names.h"

namespace gfs::mirror {

bool is_reserved(std::string_view name) {
  const std::string_view top = name.substr(0, name.find('/'));
  if (top == kMarkerName || top == kKeptName || top == kOpenName || top == kNextName || top == ".snapshots")
    return true;
  return std::ranges::any_of(std::views::split(name, '/'), [](const auto& part) {
    const std::string_view component(part);
    return component == kPartsName || component == kTrashName || component == kUploadsName ||
           component == kFetchKeptName || component.starts_with(kMarkPrefix);
  });
}

std::string parent_name(std::string_view name) {
  const std::size_t slash = name.rfind('/');
  return slash == std::string_view::npos ? "" : std::string(name.substr(0, slash));
}

std::string part_name(std::string_view name) {
  return fmt::format("{}/{:016x}", kPartsName, hash64(name.data(), name.size()));
}

}  // namespace gfs::mirror
