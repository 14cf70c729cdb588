// The bytes of the mirror simulation. Files and records describe themselves, so a copy can be checked by itself.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace gfs::sim {

// A file has a header with its id and size, and a generation number near each end. A writer changes the file in place by
// increasing the first number and then the last, so the last is never greater than the first in any state of the file.
inline constexpr std::uint64_t kFirstGeneration = 16, kSmallestWholeFile = 32;
inline std::uint64_t last_generation_at(std::uint64_t size) { return size - 8; }

std::string number_bytes(std::uint64_t number);
std::uint64_t number_at(std::string_view bytes, std::uint64_t offset);
std::string whole_file(std::uint64_t id, std::uint64_t size);
// Returns why the bytes were never the contents of a file, or "".
std::string why_not_whole(std::string_view bytes);

}  // namespace gfs::sim
