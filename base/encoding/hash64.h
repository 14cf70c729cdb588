// hash64: XXH3, by xxHash. It distinguishes contents that a CRC does not: the CRC over data that ends with its own CRC
// is always the same (docs/design/replication.md). Not for security. Pure.
#pragma once

#include <cstddef>
#include <cstdint>

namespace gfs {

std::uint64_t hash64(const void* data, std::size_t size);

}  // namespace gfs
