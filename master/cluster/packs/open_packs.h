// OpenPacks: the packs that still accept files (bus/messages/client/open_pack.h).
//
// The log does not record that a pack is open. It has an unfinished file, which becomes an ordinary pack with its first
// file. Only this leader allows the pack's chunk to grow, and only in the version in which it was opened. Anything else
// that happens to the chunk therefore closes the pack: a repair, a failed member, a copy-on-write, or a new leader.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "base/runtime/single_flight.h"
#include "bus/endpoint.h"
#include "bus/messages/client/mount.h"
#include "bus/messages/client/open_pack.h"
#include "bus/security/keyring.h"
#include "master/cluster/layout/layout.h"
#include "master/cluster/packs/pack_service.h"

namespace gfs::master {

class OpenPacks {
 public:
  OpenPacks(const MasterState& state, Journal& journal, const ServerTable& servers, Layout& layout,
            bus::Endpoint& endpoint, bus::Keyring* keys, PackService::Defaults defaults)
      : state_(state),
        journal_(journal),
        servers_(servers),
        layout_(layout),
        endpoint_(endpoint),
        keys_(keys),
        defaults_(defaults) {}

  void serve();
  // No pack takes files while a backup is being written. A file that just missed the backup, in a pack that did not, would
  // have neither a name nor an orphan chunk after a restore.
  void pause_while(std::function<bool()> condition) { is_paused_ = std::move(condition); }
  Task<bus::OpenPack::Reply> open(bus::OpenPack ask, bus::Caller caller);
  Task<bus::FileInfo> store(bus::StoreFile ask, bus::Caller caller);

  // Whether the caller may refer to bytes of the pack, and the file's policies are those of the pack.
  bool may_store(const bus::StoreFile& ask, const bus::Caller& caller) const;
  // Whether the caller may give an existing file this part of a pack.
  bool may_store(const bus::MountStep& step, const bus::Caller& caller) const;
  // Counts a file whose part ends at `end`, and closes the pack if it is full.
  void note_stored(InodeId pack, std::uint64_t end);

 private:
  // Files share a pack only if they agree in all of this.
  struct Scope {
    std::string owner;  // the public key of a client that is limited to a directory; empty for all other clients
    std::uint32_t replicas = 0;
    std::size_t minimum = 0;  // members for writing
    std::int64_t ack = 0;     // the directory's policy
    auto operator<=>(const Scope&) const = default;
  };
  // A large cluster has several packs for each scope, so that no single server gets all small files.
  struct Lane {
    Scope scope;
    std::size_t number = 0;
    auto operator<=>(const Lane&) const = default;
  };
  struct Entry {
    Lane lane;
    ChunkHandle handle;
    Instant opened{};
    std::size_t servers_up = 0;  // at that time
    std::uint64_t files = 0, end = 0;
    std::optional<Instant> closed = {};  // bytes that were added before still get their names for a while
  };

  Instant now() const { return endpoint_.executor().now(); }
  // Fails if the path's directory does not exist. `replicas`: 0 for that of the directory.
  Result<Scope> scope_of(std::string_view path, std::uint32_t replicas, const bus::Caller& caller) const;
  // The path by which a pack for an existing file is begun. refused: the file was removed, or its path is too long.
  Result<std::string> path_for(InodeId file, const bus::Caller& caller) const;
  bool accepts_files(InodeId pack, const Entry& entry) const;
  // nullptr: the caller may not refer to bytes of the pack.
  const Entry* find_usable(InodeId pack, const bus::Caller& caller) const;
  Task<> begin(Lane lane, std::string path);
  Task<ChunkHandle> give_chunk(InodeId pack);
  bool is_offered(InodeId pack) const;
  void close(InodeId pack);
  // Drops a pack that has no files, and freezes any other.
  Task<> retire(InodeId pack);
  // Closes and forgets old packs, for as long as there are any.
  Task<> sweep();

  // Set once.
  const MasterState& state_;
  Journal& journal_;
  const ServerTable& servers_;
  Layout& layout_;
  bus::Endpoint& endpoint_;
  bus::Keyring* const keys_;  // null: the cluster never has any
  const PackService::Defaults defaults_;
  std::function<bool()> is_paused_ = [] { return false; };

  // State.
  std::map<InodeId, Entry> packs_;  // open or recently closed
  std::map<Lane, InodeId> open_;
  bool sweeping_ = false;
  SingleFlight<Lane> beginning_;
  TaskGroup group_;
};

}  // namespace gfs::master
