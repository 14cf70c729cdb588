#include "client_cli/client/mirror/tree.h"

#include <algorithm>
#include <ranges>

namespace gfs::mirror {

bool is_reserved(std::string_view name) {
  if (is_at_or_below(name, kMarkerName) || is_at_or_below(name, kKeptName) || is_at_or_below(name, ".snapshots"))
    return true;
  return std::ranges::any_of(std::views::split(name, '/'), [](const auto& part) {
    return std::string_view(part) == kPartsName || std::string_view(part) == kTrashName;
  });
}

std::string parent_name(std::string_view name) {
  const std::size_t slash = name.rfind('/');
  return slash == std::string_view::npos ? "" : std::string(name.substr(0, slash));
}

bool is_at_or_below(std::string_view name, std::string_view top) {
  return name == top || transfer::is_below(name, top);
}

Task<bool> same_bytes(Content& one, Content& other, std::uint64_t end, std::uint64_t chunk_size) {
  for (std::uint64_t at = std::max(one.begin(), other.begin()); at < end; at += chunk_size) {
    const std::uint64_t size = std::min(chunk_size, end - at);
    const std::vector<std::uint64_t> hashes = co_await one.hashes(at, size);
    if (hashes != co_await other.hashes(at, size)) co_return false;
  }
  co_return true;
}

}  // namespace gfs::mirror
