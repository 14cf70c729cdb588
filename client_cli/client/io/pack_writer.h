// PackWriter: stores small files in open packs (bus/messages/client/open_pack.h).
//
// It remembers the pack of each directory. Files that wait for the same pack at the same time share one write and one
// sync. A file that arrives alone is sent immediately. While the master is naming earlier files, a batch waits for more
// files, at most as long as the last write took. The writer gives up after a few attempts, because the caller can always
// store the file in a chunk of its own, with the full retry rules of ChunkWriter.
//
// Owned by Filesystem; one thread; its tasks must not outlive it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/runtime/single_flight.h"
#include "bus/messages/client/object.h"
#include "bus/messages/client/open_pack.h"
#include "bus/messages/client/pack.h"
#include "client_cli/client/cluster/context.h"

namespace gfs::client {

class PackWriter {
 public:
  static constexpr std::uint64_t kFileMax = bus::FinishPack::kFileMax;
  // Writes to a pack have no flow control, and the primary sends all copies. A larger file than this is therefore packed
  // only after an ordinary write has shown that the network is quick.
  static constexpr std::uint64_t kSmallMax = 256 << 10;
  static bool fits(std::uint64_t size, std::uint64_t chunk_size) {
    return size > 0 && size <= std::min(kFileMax, chunk_size / 2);
  }

  explicit PackWriter(Context& context) : context_(context) {}

  // Stores the file durably and gives it its name; this fills in the request's pack, offset and size. Returns nullopt if
  // no pack takes the file, and then nothing has happened. `replicas`: 0 for those of the directory.
  Task<std::optional<bus::FileInfo>> store(bus::StoreFile ask, std::uint32_t replicas, Bytes bytes);
  // The same for an object.
  Task<std::optional<bus::FileInfo>> store(bus::CommitFile ask, Bytes bytes);
  // Adds new content for an existing file to a pack; the caller then refers to it. nullopt: no pack takes it.
  struct Owner {
    InodeId file, directory;
    std::uint32_t replicas = 0;
  };
  struct Added {
    InodeId pack;
    std::uint64_t offset = 0;
  };
  Task<std::optional<Added>> add_content(Owner owner, Bytes bytes);
  // The master has answered `sealed` for this pack.
  void forget(InodeId pack);
  // A packed file of this size is being changed. If it is large, the next such files get their own chunks right away.
  void note_changed(std::uint64_t size) {
    if (size > kSmallMax) only_small_until_ = context_.executor.now() + 10min;
  }
  // Whether this client has been given an open pack.
  bool in_use() const { return latest_ != nullptr; }

 private:
  struct Pack;
  using Directory = std::pair<std::string, std::uint32_t>;  // path or inode number, and replicas

  // Gives a name to bytes that are in a pack.
  using Naming = std::function<Task<bus::FileInfo>(Added added, std::string what, Instant deadline)>;

  Task<std::optional<bus::FileInfo>> add_and_name(bus::OpenPack open, Bytes bytes, Naming name);
  // Returns null if there is no pack for the file.
  Task<std::shared_ptr<Pack>> find(Directory directory, bus::OpenPack ask, Instant deadline);
  Task<std::shared_ptr<Pack>> ask_master(Directory directory, bus::OpenPack ask, Instant deadline);
  bool is_worth_packing(const Bytes& bytes) const;
  // Returns the offset of the bytes, once they are on the disks of all members.
  Task<std::uint64_t> add(std::shared_ptr<Pack> pack, Bytes bytes);
  Task<> send_waiting(std::shared_ptr<Pack> pack);
  Task<> wait_for_more(std::shared_ptr<Pack> pack);
  Task<std::uint64_t> send(std::shared_ptr<Pack> pack, Bytes bytes);

  Context& context_;
  std::map<Directory, std::shared_ptr<Pack>> known_;
  std::shared_ptr<Pack> latest_;  // directories with the same pack share its queue
  Instant only_small_until_{};
  SingleFlight<Directory, std::shared_ptr<Pack>> asking_;
  TaskGroup group_;
};

}  // namespace gfs::client
