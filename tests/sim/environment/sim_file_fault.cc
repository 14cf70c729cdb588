#include "tests/sim/environment/sim_file_fault.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/disk/zero_padding.h"

namespace gfs {

namespace {

// The zeros at the end of a log are unused, unless the file has nothing else.
std::size_t used_size_of(std::string_view content) {
  const std::size_t unpadded = unpadded_size(content);
  return unpadded > 0 ? unpadded : content.size();
}

std::pair<std::size_t, std::size_t> choose_damaged_range(std::size_t used, Random& random) {
  constexpr std::size_t kSector = SimFileData::kSector;
  const std::uint64_t place = random.below(4);
  if (place == 3 || used == 0) return {0, used};
  const std::size_t begin = (used - 1) * place / 2 / kSector * kSector;
  return {begin, std::min(begin + kSector, used)};
}

}  // namespace

std::optional<std::string> damage_file(SimDisk& disk, const FileDamage& damage, Random& random) {
  const std::optional<std::string> before = disk.read_now(damage.path);
  if (!before) return std::nullopt;
  const std::size_t used = used_size_of(*before);
  std::string what =
      fmt::format("{} ({} bytes used): {}", damage.path, used, kFileFaultNames[std::to_underlying(damage.fault)]);
  std::string content = *before;
  switch (damage.fault) {
    case FileFault::zeros:
    case FileFault::junk: {
      const auto [begin, end] = choose_damaged_range(used, random);
      for (std::size_t i = begin; i < end; ++i)
        content[i] = damage.fault == FileFault::junk ? static_cast<char>(random.next()) : '\0';
      what += fmt::format(" in [{}, {})", begin, end);
      break;
    }
    case FileFault::cut:
      if (used > 1) content.resize(random.between(1, used - 1));
      what += fmt::format(" at {}", content.size());
      break;
    case FileFault::emptied:
      content.clear();
      break;
    case FileFault::older:
      content = damage.older.value_or(content);
      what += fmt::format(" with {} bytes used", used_size_of(content));
      break;
    case FileFault::deleted:
      disk.lose_file(damage.path);
      return what;
    case FileFault::read_error:
    case FileFault::write_error:
    case FileFault::sync_error:
      disk.set_errors(damage.path, {.read = damage.fault == FileFault::read_error,
                                    .write = damage.fault == FileFault::write_error,
                                    .sync = damage.fault == FileFault::sync_error});
      return what;
  }
  if (content == *before) return std::nullopt;
  disk.set_content(damage.path, content);
  return what;
}

}  // namespace gfs
