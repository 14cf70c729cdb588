#include "base/test_chunk_size.h"

#include <bit>
#include <cstdlib>

#include "base/log.h"
#include "base/units.h"

namespace gfs {

Result<std::uint64_t> test_chunk_size_or(std::uint64_t usual) {
  constexpr std::uint64_t kSmallest = 64 << 10;  // one block of a replica
  const char* text = std::getenv("GFS_TEST_CHUNK_SIZE");
  if (text == nullptr) return usual;
  const std::uint64_t size = parse_size(text).value_or(0);
  if (size < kSmallest || size > usual || !std::has_single_bit(size))
    return fail(Code::invalid_argument, "GFS_TEST_CHUNK_SIZE: '{}' is not a power of two from {} to {}", text,
                kSmallest, usual);
  log::warn("chunk_size_for_tests", {{"bytes", size}});
  return size;
}

}  // namespace gfs
