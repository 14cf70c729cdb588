// Lookups in a map that may lack the key. Pure.
#pragma once

namespace gfs {

// Returns a pointer to the key's value, or nullptr.
auto* find_or_null(auto& map, const auto& key) {
  const auto found = map.find(key);
  return found == map.end() ? nullptr : &found->second;
}

// Returns a copy of the key's value, or `absent`.
template <class Map>
Map::mapped_type find_or(const Map& map, const auto& key, typename Map::mapped_type absent = {}) {
  const auto* value = find_or_null(map, key);
  return value != nullptr ? *value : absent;
}

}  // namespace gfs
