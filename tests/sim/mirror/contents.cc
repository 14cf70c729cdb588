#include "tests/sim/mirror/contents.h"

#include <fmt/format.h>

#include <cstring>

namespace gfs::sim {

std::string number_bytes(std::uint64_t number) { return {reinterpret_cast<const char*>(&number), sizeof number}; }

std::uint64_t number_at(std::string_view bytes, std::uint64_t offset) {
  std::uint64_t number = 0;
  std::memcpy(&number, bytes.data() + offset, sizeof number);
  return number;
}

std::string whole_file(std::uint64_t id, std::uint64_t size) {
  constexpr std::uint64_t kRun = 4096;
  std::string bytes = number_bytes(id) + number_bytes(size) + number_bytes(0);
  while (bytes.size() < size) bytes.append(kRun, static_cast<char>(id * 7 + bytes.size() / kRun));
  bytes.resize(last_generation_at(size));
  return bytes + number_bytes(0);
}

std::string why_not_whole(std::string_view bytes) {
  if (bytes.size() < kSmallestWholeFile || number_at(bytes, 8) != bytes.size())
    return fmt::format("it has {} bytes, which is not the size in its header", bytes.size());
  const std::uint64_t first = number_at(bytes, kFirstGeneration),
                      last = number_at(bytes, last_generation_at(bytes.size()));
  if (last > first) return fmt::format("it starts in generation {} and ends in generation {}", first, last);
  std::string expected = whole_file(number_at(bytes, 0), bytes.size());
  expected.replace(kFirstGeneration, 8, number_bytes(first));
  expected.replace(last_generation_at(bytes.size()), 8, number_bytes(last));
  return bytes == expected ? "" : "it has wrong bytes";
}

}  // namespace gfs::sim
