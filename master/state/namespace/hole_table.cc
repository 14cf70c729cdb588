#include "master/state/namespace/hole_table.h"

#include "base/encoding/little_endian.h"

namespace gfs::master {

void HoleTable::set(InodeId file, std::uint64_t bytes) {
  if (bytes == 0) {
    bytes_.erase(file);
  } else {
    bytes_[file] = bytes;
  }
}

std::vector<std::string> HoleTable::freeze() const {
  constexpr std::size_t kHolePieceMin = 16 << 10;
  std::vector<std::string> pieces;
  for (const auto& [file, bytes] : bytes_) {
    if (pieces.empty() || pieces.back().size() >= kHolePieceMin) pieces.emplace_back();
    put(pieces.back(), file.value);
    put(pieces.back(), bytes);
  }
  return pieces;
}

Result<> HoleTable::load(std::string_view piece) {
  for (ByteReader rows(piece); !rows.done();) {
    const InodeId file{rows.u64()};
    const std::uint64_t bytes = rows.u64();
    if (rows.failed() || bytes == 0 || !bytes_.emplace(file, bytes).second)
      return fail(Code::malformed, "the holes of file {} are damaged, or come twice", file);
  }
  return {};
}

std::string HoleTable::dump() const {
  std::string text;
  for (const auto& [file, bytes] : bytes_) text += fmt::format("{} has {} bytes of holes\n", file, bytes);
  return text;
}

}  // namespace gfs::master
