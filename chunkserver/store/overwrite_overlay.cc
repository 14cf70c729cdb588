#include "chunkserver/store/overwrite_overlay.h"

#include "base/mutant.h"

namespace gfs::chunkserver {

bool overlay_has_room(const Activity& activity) {
  constexpr std::size_t kOverlayBlocksMax = (4 << 20) / kBlockSize;
  std::size_t blocks = 0;
  for (const std::shared_ptr<InFlight>& entry : activity.in_flight) blocks += entry->blocks.size();
  return blocks < kOverlayBlocksMax;
}

const Bytes* overlaid_block(const Activity& activity, std::uint32_t block) {
  if (MUTANT("overwrite_ignores_overlay")) return nullptr;
  const Bytes* latest = nullptr;
  for (const std::shared_ptr<InFlight>& entry : activity.in_flight) {
    const std::uint32_t first = entry->change.first;
    if (block >= first && block - first < entry->blocks.size()) latest = &entry->blocks[block - first];
  }
  return latest;
}

std::vector<Bytes> blocks_after(std::uint64_t offset, const Bytes& bytes, const std::map<std::uint32_t, Bytes>& old) {
  std::vector<Bytes> blocks;
  for (const Piece& piece : pieces_of(offset, bytes.size())) {
    Bytes& block = blocks.emplace_back(bytes.slice(piece.from, piece.size));
    const auto before = old.find(piece.block);
    if (before == old.end()) continue;
    std::string merged = before->second.str();
    merged.replace(piece.begin, piece.size, block.view());
    block = Bytes::of(std::move(merged));
  }
  return blocks;
}

}  // namespace gfs::chunkserver
