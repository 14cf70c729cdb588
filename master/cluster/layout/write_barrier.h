// WriteBarrier: proves that the log knows all acknowledged writes of a file, so that `--remove` or expiry may remove it.
//
//   hold      the master tells no writer where to write, and every chunk of the file that is activated is frozen
//   freeze    the primaries take no more mutations in the present versions
//   compare   the members say how long their chunks are, and whether they have an overwrite to report
//
// The op of the removal then bars the file (Trash::barred). If the hold ends without that op, also by an election,
// writers continue in the next versions of their chunks.
//
// A packed file needs no request. Any other chunk needs no sync, unless its members cannot vouch for its length.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <memory>

#include "bus/messages/client/chunkserver.h"
#include "master/cluster/layout/file_syncer.h"

namespace gfs::master {

class WriteBarrier {
 public:
  WriteBarrier(const MasterState& state, Journal& journal, const ServerTable& servers, Layout& layout,
               FileSyncer& syncer, bus::Endpoint& endpoint)
      : state_(state), journal_(journal), servers_(servers), layout_(layout), syncer_(syncer), endpoint_(endpoint) {}

  // Writers of the file wait while this exists. It must outlive the commit of the removal.
  class Hold {
   public:
    Hold(Layout& layout, InodeId file) : activator_(layout.activator), file_(file), freeze_(layout.freezer, {file}) {
      activator_.close_file(file_);
    }
    ~Hold() { activator_.open_file(file_); }
    Hold(const Hold&) = delete;
    Hold& operator=(const Hold&) = delete;

   private:
    ChunkActivator& activator_;
    const InodeId file_;
    FileFreezer::Freeze freeze_;
  };

  // conflict: the file has changed, and the log has the change by now or will get it. Any other error means that a
  // chunk could not be frozen.
  Task<std::unique_ptr<Hold>> raise(InodeId file);
  // Only the freeze: every writer must ask the master again before its next write.
  Task<> freeze(InodeId file);
  // Whether each chunk has a member that can be asked now.
  bool is_reachable(InodeId file) const;

 private:
  using Contents = bus::ChunkLength::Reply;
  static constexpr std::size_t kChunksAtOnce = 64;

  bool is_up(ServerId server) const { return !servers_.overdue(server, endpoint_.executor().now()); }
  // Leaves out the chunks that cannot have an unknown write: packs, unwritten chunks, and those that no member has.
  std::vector<ChunkHandle> chunks_to_check(InodeId file) const;
  // These need a Hold on the file.
  Task<Contents> stop_chunk(ChunkHandle handle);
  Task<> freeze_chunk(ChunkHandle handle);
  // Fails if only a new version can stop the writers of the chunk.
  Task<> freeze_present_version(ChunkHandle handle);
  Task<> freeze_next_version(ChunkHandle handle);
  Task<Contents> ask_members(ChunkHandle handle);
  // conflict: the log lacks a write to the chunk.
  Task<> compare(InodeId file, ChunkHandle handle, Contents contents);

  const MasterState& state_;
  Journal& journal_;
  const ServerTable& servers_;
  Layout& layout_;
  FileSyncer& syncer_;
  bus::Endpoint& endpoint_;
  // These are separate, so that healthy chunks do not wait behind unreachable ones.
  Semaphore freezes_{kChunksAtOnce}, activations_{kChunksAtOnce};
};

}  // namespace gfs::master
