// PackCache: serves small files from blocks of their pack, for programs that read a whole directory.
//
// The first file in a block is read by itself, and the second one fetches the block. A stored file never changes inside
// its pack, but the end of an open pack can. So a block serves only files that the mount knew before it asked for it.
//
// Owned by Services; one thread.
#pragma once

#include <deque>
#include <memory>

#include "client_cli/mount/connection.h"
#include "client_cli/mount/node_table.h"

namespace gfs::mount {

class PackCache {
 public:
  explicit PackCache(Connection& connection) : connection_(connection) {}

  // Returns the beginning of a range of a file, or no bytes if the caller must read it from the cluster.
  Task<Bytes> read(const Node* file, client::ChunkAt at, std::uint64_t offset, std::uint64_t size);
  // Whether read() would return all of the file without a request.
  bool has(const Node& file) const;

 private:
  struct Block {
    ChunkHandle pack;
    std::uint64_t begin = 0;
    InodeId first_reader;
    Instant asked{};
    bool fetched = false;  // or being fetched
    Bytes bytes;
  };

  Connection& connection_;
  std::deque<std::shared_ptr<Block>> blocks_;  // the oldest one first
};

}  // namespace gfs::mount
