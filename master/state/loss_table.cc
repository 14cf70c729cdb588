#include "master/state/loss_table.h"

#include <algorithm>

#include "base/encoding/little_endian.h"
#include "base/map_lookup.h"

namespace gfs::master {

void LossTable::note(InodeId file, std::uint64_t index) {
  files_[file] = index;
  if (files_.size() <= kFilesMax) return;
  const auto oldest = std::ranges::min_element(files_, {}, [](const auto& one) { return one.second; });
  dropped_ = oldest->second;
  files_.erase(oldest);
}

std::uint64_t LossTable::last_of(InodeId file) const { return find_or(files_, file, dropped_); }

std::string LossTable::freeze() const {
  std::string piece;
  if (!files_.empty()) put(piece, dropped_);
  for (const auto& [file, index] : files_) {
    put(piece, file.value);
    put(piece, index);
  }
  return piece;
}

Result<> LossTable::load(std::string_view piece) {
  ByteReader reader(piece);
  dropped_ = reader.number<std::uint64_t>();
  while (!reader.failed() && !reader.done()) {
    const InodeId file{reader.number<std::uint64_t>()};
    files_[file] = reader.number<std::uint64_t>();
  }
  if (reader.failed() || files_.size() > kFilesMax) return fail(Code::malformed, "the table of losses is damaged");
  return {};
}

}  // namespace gfs::master
