// A chunk costs the master little memory, whatever the files are like. Measured by malloc's own count, so without
// sanitizers.
#include <gtest/gtest.h>
#include <malloc.h>

#include "master/state/chunks/chunk_table.h"

namespace gfs::master {
namespace {

ServerId server(std::uint64_t number) {
  ServerId id;
  id.bytes[0] = static_cast<std::uint8_t>(number);
  return id;
}

// Three members, active.
Chunk usual(InodeId inode, std::uint32_t index, std::uint64_t number) {
  Chunk chunk{.inode = inode, .index = index};
  Configuration& configuration = chunk.configuration;
  configuration = {.version = {1}, .members = {server(1 + number % 7), server(10 + number % 5), server(20)}};
  configuration.primary = configuration.members[number % 3];
  return chunk;
}

TEST(ChunkMemory, AChunkCostsAtMost64Bytes) {
  constexpr std::uint64_t kChunks = 200000, kOpen = 50;
  constexpr std::uint64_t kEpoch = std::uint64_t{2} << 48;
  // {chunks per file; files that grow at the same time}
  for (const auto& [length, open] : {std::pair{1u, 1u}, {20u, 1u}, {1000u, 1u}, {1000u, 50u}}) {
    const std::size_t before = mallinfo2().uordblks;
    ChunkTable table;
    for (std::uint64_t i = 0; i < kChunks; ++i) {
      const std::uint64_t group = i / (length * open), in_group = i % (length * open);
      const InodeId inode{1 + group * open + in_group % open};
      table.add({kEpoch + i + 1}, usual(inode, static_cast<std::uint32_t>(in_group / open), i));
      // Some time passes until a chunk is active, and until it is sealed.
      if (i >= kOpen) table.activated({kEpoch + i + 1 - kOpen}, {1});
      if (i >= 2 * kOpen && i % 2 == 0) table.seal({kEpoch + i + 1 - 2 * kOpen}, kChunkSize - i % 4096);
    }
    const double each = static_cast<double>(mallinfo2().uordblks - before) / kChunks;
    EXPECT_LE(each, 64) << length << " chunks a file, " << open << " files at a time";
  }
}

}  // namespace
}  // namespace gfs::master
