#include "client_cli/transfer/target/target.h"

#include <algorithm>

#include "base/encoding/hash64.h"

namespace gfs::transfer {

Task<bool> same_bytes(Content& one, Content& other, std::uint64_t end, std::uint64_t chunk_size) {
  for (std::uint64_t at = std::max(one.begin(), other.begin()); at < end;) {
    const std::uint64_t size = std::min(one.rest_of_chunk(at, chunk_size), end - at);
    const std::vector<std::uint64_t> hashes = co_await one.hashes(at, size);
    if (hashes != co_await other.hashes(at, size)) co_return false;
    at += size;
  }
  co_return true;
}

Task<std::optional<std::uint64_t>> fingerprint_of(Target& target, std::string name) {
  const std::optional<Entry> top = co_await target.find(name);
  if (!top) co_return std::nullopt;
  std::uint64_t sum = add_to_fingerprint(0, "", *top);
  const std::size_t prefix = name.empty() || name.ends_with('/') ? name.size() : name.size() + 1;
  for (auto pages = pages_of(target, name); top->is_directory() && pages.more();) {
    for (const Entry& entry : co_await pages.next()) sum = add_to_fingerprint(sum, entry.name.substr(prefix), entry);
  }
  co_return sum;
}

std::uint64_t hash_of_hole() {
  static const std::uint64_t kHash = hash64(std::string(Content::kBlock, '\0').data(), Content::kBlock);
  return kHash;
}

}  // namespace gfs::transfer
