#include "client_cli/mount/files/unsynced_chunks.h"

#include <optional>

namespace gfs::mount {

Task<> UnsyncedChunks::check() {
  const std::uint64_t epoch = bus::epoch_of(node_.stamp);
  if (std::exchange(epoch_, epoch) == epoch) co_return;
  Connection& connection = services_.connection;
  const std::string path = services_.nodes.describe(node_.id);
  const auto chunks = std::exchange(chunks_, {});
  for (const auto& [index, handle] : chunks) {
    const client::ChunkAt at{node_.record.inode, index, path};
    const auto look = [&] { return connection.writer.look(at, connection.context.deadline()); };
    const auto there = co_await connection.persist<std::optional<bus::ChunkLayout>>(look);
    if (!there || there->handle != handle)
      co_await fail(Code::io_error, "the master was restored to a state without the latest writes to {}", path);
  }
}

}  // namespace gfs::mount
