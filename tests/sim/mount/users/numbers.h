// Numbers as the content of files.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace gfs::sim::mounts {

inline constexpr std::size_t kNumberSize = sizeof(std::uint64_t);

// `size` is a multiple of kNumberSize.
inline std::string repeated(std::uint64_t number, std::size_t size) {
  std::string bytes(size, 0);
  for (std::size_t offset = 0; offset < size; offset += kNumberSize) std::memcpy(&bytes[offset], &number, kNumberSize);
  return bytes;
}

// Returns the first number. Missing bytes count as zeros.
inline std::uint64_t number_in(std::string_view bytes) {
  std::uint64_t number = 0;
  std::memcpy(&number, bytes.data(), std::min(kNumberSize, bytes.size()));
  return number;
}

}  // namespace gfs::sim::mounts
