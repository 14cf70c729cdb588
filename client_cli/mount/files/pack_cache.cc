#include "client_cli/mount/files/pack_cache.h"

#include <algorithm>
#include <utility>

#include "base/probe.h"

namespace gfs::mount {

namespace {

constexpr std::uint64_t kBlock = 128 << 10;
constexpr std::size_t kBlocksMax = 16;

}  // namespace

Task<Bytes> PackCache::read(const Node* file, client::ChunkAt at, std::uint64_t offset, std::uint64_t size) {
  const ChunkHandle pack = file->record.pack;
  if (pack.value == 0 || size > kBlock / 2 || offset + size > file->record.size) co_return Bytes();
  const std::uint64_t in_pack = file->record.offset + offset, begin = in_pack / kBlock * kBlock;
  const auto found =
      std::ranges::find_if(blocks_, [&](const auto& one) { return one->pack == pack && one->begin == begin; });
  if (found == blocks_.end() || file->placed >= (*found)->asked) {
    if (found != blocks_.end()) blocks_.erase(found);
    if (blocks_.size() == kBlocksMax) blocks_.pop_front();
    blocks_.push_back(std::make_shared<Block>(pack, begin, at.inode, connection_.now()));
    co_return Bytes();
  }
  const std::shared_ptr<Block> block = *found;
  if (at.inode != block->first_reader && !std::exchange(block->fetched, true)) {
    block->asked = connection_.now();
    block->bytes = co_await connection_.reader.read_pack(std::move(at), pack, begin, kBlock);
  }
  if (in_pack - begin >= block->bytes.size()) co_return Bytes();
  PROBE("a mount read a file from a cached block of its pack");
  co_return block->bytes.slice(in_pack - begin, size);
}

bool PackCache::has(const Node& file) const {
  const InodeRecord& record = file.record;
  if (record.pack.value == 0 || record.size > kBlock / 2) return false;
  return std::ranges::any_of(blocks_, [&](const std::shared_ptr<Block>& block) {
    return block->pack == record.pack && file.placed < block->asked && block->begin <= record.offset &&
           record.offset + record.size <= block->begin + block->bytes.size();
  });
}

}  // namespace gfs::mount
