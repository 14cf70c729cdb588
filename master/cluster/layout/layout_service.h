// LayoutService: tells clients where the chunks of a file are, and takes reports of primaries.
//
//   read     the members that may hold the chunk. Nothing is ordered
//   write    a chunk that no other file shares, with an active configuration; the chunk is made if need be
//   append   the last chunk of the file. Each chunk before it is sealed: its length is final, and the next chunk takes
//            over its record of appends before it takes any itself
//
// Owned by Master; lives on its loop.
#pragma once

#include <functional>

#include "base/runtime/task_group.h"
#include "bus/endpoint.h"
#include "bus/messages/client/inode.h"
#include "bus/messages/client/master.h"
#include "bus/messages/client/pack.h"
#include "bus/messages/client/snapshot.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "bus/security/keyring.h"
#include "master/cluster/layout/layout.h"

namespace gfs::master {

class LayoutService {
 public:
  LayoutService(const MasterState& state, Journal& journal, const ServerTable& servers, Layout& layout,
                bus::Endpoint& endpoint, bus::Keyring* keys)
      : state_(state), journal_(journal), servers_(servers), layout_(layout), endpoint_(endpoint), keys_(keys) {}

  void serve();
  // Called for each chunk whose place a reader is told.
  void on_located(std::function<void(ChunkHandle)> located) { located_ = std::move(located); }

  Task<bus::LocateForRead::Reply> locate_for_read(bus::LocateForRead ask, bus::Caller caller);
  Task<bus::LocatePacked::Reply> locate_packed(bus::LocatePacked ask, bus::Caller caller);
  Task<bus::ChunkLayout> locate_for_write(bus::LocateForWrite ask, bus::Caller caller);
  Task<bus::LocateForAppend::Reply> locate_for_append(bus::LocateForAppend ask, bus::Caller caller);
  Task<bus::Done> chunk_sealed(bus::ChunkSealed ask, bus::Caller caller);
  Task<bus::AccuseMember::Reply> accuse_member(bus::AccuseMember ask, bus::Caller caller);
  Task<bus::RevokeLease::Reply> revoke_lease(bus::RevokeLease ask, bus::Caller caller);
  Task<bus::FileInfo> truncate(bus::Truncate ask, bus::Caller caller);
  Task<bus::FileInfo> truncate_inode(bus::TruncateInode ask, bus::Caller caller);
  Task<bus::Done> make_readable(bus::MakeReadable ask, bus::Caller caller);
  const RestorePlanner& restores() const { return layout_.restores; }

 private:
  // Calls `locate`, and again after a purge if it may have failed for lack of space.
  template <class Ask, class Reply>
  Task<Reply> with_room(Task<Reply> (LayoutService::*locate)(Ask, bus::Caller), Ask ask, bus::Caller caller);
  Task<bus::ChunkLayout> make_writable(bus::LocateForWrite ask, bus::Caller caller);
  // Logs the change in advance where that is needed. Returns the only version that the writer may learn of.
  Task<Version> permit_writes(bus::LocateForWrite ask, ChunkHandle handle);
  Task<bus::LocateForAppend::Reply> make_appendable(bus::LocateForAppend ask, bus::Caller caller);
  bus::ChunkLayout describe(InodeId file, const Chunk& chunk, ChunkHandle handle, bool for_reading) const;
  // Whether the chunk cannot become active before a missing server returns, so that its real length may stay unknown.
  bool awaits_members(ChunkHandle handle, const Chunk& chunk) const;
  // A server refuses a salvage that would cut off bytes whose journal records are lost. Readers then get the synced
  // bytes that are left, and the rest of the synced range is lost.
  void describe_failed_salvage(bus::ChunkLayout& layout, const Inode& file, const Chunk& chunk);
  void add_ticket(bus::ChunkLayout& layout, const bus::Caller& caller, bool changes) const;
  // unavailable: the chunk is of an older log epoch, and its members may lack its newest content.
  Result<> check_readable(ChunkHandle handle, const Chunk& chunk);
  // The file's chunk there; makes it if there is none, and seals the last one before in a file that takes appends.
  Task<ChunkHandle> allocate(InodeId file, std::uint32_t index);
  // A truncation that extends a file changes only its size, but an append goes to the end of the last chunk. This pads that
  // chunk to the size of the file.
  Task<> pad_to_size(InodeId file);
  // The same for a file that takes appends. Then logs that a shorter chunk means a loss again.
  Task<> pad_log(InodeId file);
  Task<> mark_for_appends(InodeId file, bus::AppendKind kind);
  // One step of bus::LocateForAppend::first.
  Task<> advance_towards(InodeId file, std::uint32_t first, std::uint64_t gaps);
  Task<> before_truncation(InodeId file, bus::Truncate ask);
  // Lets appends continue at the new end of a file that was truncated.
  Task<bus::FileInfo> after_truncation(bus::FileInfo info);
  // Returns false if another chunk must be padded next. `failed`: the version whose primary failed in an earlier round.
  Task<bool> try_to_pad(InodeId file, int round, Version* failed);
  // Has the primary seal the chunk, and logs its length.
  Task<> seal(ChunkHandle handle);

  // Set once.
  const MasterState& state_;
  Journal& journal_;
  const ServerTable& servers_;
  Layout& layout_;
  bus::Endpoint& endpoint_;
  bus::Keyring* const keys_;  // null: the cluster never has any
  std::function<void(ChunkHandle)> located_;
  Semaphore near_quota_{1};  // held while a chunk is allocated that a quota may have no room for
  TaskGroup group_;
};

}  // namespace gfs::master
