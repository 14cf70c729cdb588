#include "chunkserver/store/overwrite_overlay.h"

#include "base/mutant.h"

namespace gfs::chunkserver {

bool overlay_has_room(const Activity& activity) {
  constexpr std::size_t kOverlayBlocksMax = (4 << 20) / kBlockSize;
  std::size_t blocks = 0;
  for (const std::shared_ptr<InFlight>& entry : activity.in_flight) blocks += entry->blocks.size();
  return blocks < kOverlayBlocksMax;
}

std::optional<Bytes> overlaid_block(const Activity& activity, std::uint32_t block) {
  if (MUTANT("overwrite_ignores_overlay")) return std::nullopt;
  const PatchedBlock* latest = nullptr;
  for (const std::shared_ptr<InFlight>& entry : activity.in_flight) {
    const std::uint32_t first = entry->change.first;
    if (block >= first && block - first < entry->blocks.size()) latest = &entry->blocks[block - first];
  }
  if (latest == nullptr) return std::nullopt;
  if (latest->old.empty()) return latest->patch;
  std::string merged = latest->old.str();
  merged.replace(latest->begin, latest->patch.size(), latest->patch.view());
  return Bytes::of(std::move(merged));
}

std::vector<PatchedBlock> blocks_after(std::uint64_t offset, const Bytes& bytes,
                                       const std::map<std::uint32_t, Bytes>& old) {
  std::vector<PatchedBlock> blocks;
  for (const Piece& piece : pieces_of(offset, bytes.size())) {
    const auto before = old.find(piece.block);
    blocks.push_back(
        {before == old.end() ? Bytes() : before->second, piece.begin, bytes.slice(piece.from, piece.size)});
  }
  return blocks;
}

}  // namespace gfs::chunkserver
