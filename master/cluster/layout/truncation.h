// Truncation: cuts files.
//
//   end   the chunks that go away take no more writes: a write that their primaries still acknowledged would be lost.
//         Where there are very many chunks, the log drops the last ones in steps
//   note  the log says that a chunk is about to be cut, so that an interrupted truncation can be concluded
//   cut   the primary of the last chunk that stays cuts it
//   log   the new size, and the chunks that the file loses
//
// A file that is being cut is in between two states: no snapshot is made of it meanwhile, and other truncations wait.
//
// Owned by Layout; lives on its loop.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "bus/messages/client/master.h"
#include "master/cluster/layout/copy_on_write.h"
#include "master/cluster/layout/file_freezer.h"

namespace gfs::master {

class Truncation {
 public:
  struct Settings {
    std::uint64_t epoch = 1;
    std::size_t cut_max = 4096;  // chunks that one entry of the log drops
  };

  Truncation(const MasterState& state, Journal& journal, const ServerTable& servers, PrimaryOrders& orders,
             ActiveVersions& active, ChunkActivator& activator, CopyOnWrite& copies, FileFreezer& freezer,
             bus::Endpoint& endpoint, Settings settings)
      : state_(state),
        journal_(journal),
        servers_(servers),
        orders_(orders),
        active_(active),
        activator_(activator),
        copies_(copies),
        freezer_(freezer),
        endpoint_(endpoint),
        settings_(settings) {}

  // If `inode` is given, that file is truncated under whichever path it has, and `ask.path` is empty. The fields are those
  // of bus::TruncateInode.
  struct Target {
    InodeId inode;
    bool nameless = false;
    bus::LockHolder holder;
    InodeId copy = {};
  };
  Task<bus::FileInfo> truncate(bus::Truncate ask, bus::Caller caller, Target target);
  // Until the file has no unfinished cut. An interrupted truncation is completed if it has cut its chunk, and given up
  // otherwise. Writers call this first, because a completion drops the later chunks.
  Task<> conclude(InodeId file);
  // Starts that for all interrupted truncations.
  void conclude_interrupted();
  // Until none of the files is being cut. unavailable: not before `until`.
  Task<> wait_for_cuts(std::vector<InodeId> files, Instant until);
  bool cuts(InodeId file) const { return cutting_.contains(file) || state_.cuts().find(file) != nullptr; }
  // unavailable while the file must stay equal to the `copy` of its truncation.
  Result<> check_writable(InodeId file) const;
  // bus::LocateForRead::Reply::truncation. It also changes with the truncations of a few other files.
  std::uint64_t last_begun(InodeId file) const {
    return cuts(file) ? bus::LocateForRead::Reply::kTruncating : last_begun_[file.value % last_begun_.size()];
  }
  bool cuts_within(InodeId head) const;
  // Returns the number for a request that changes the length of a chunk. Servers ignore requests that arrive late.
  std::uint64_t next_number(int round);
  // How many truncations have begun: a length that was asked for before one may be outdated.
  std::uint64_t begun() const { return begun_; }

  std::size_t size() const { return ended_.size(); }
  // Drops the records of chunks that no longer exist.
  void forget_if(const std::function<bool(ChunkHandle)>& gone) {
    std::erase_if(ended_, [&](const auto& one) { return gone(one.first); });
  }

 private:
  static constexpr Duration kAgain = 100ms;

  // Marks a file as being cut while it lives.
  class Cutting {
   public:
    Cutting(Truncation& owner, InodeId file);
    ~Cutting() {
      owner_.cutting_.erase(file_);
      owner_.copied_.erase(file_);
    }
    Cutting(const Cutting&) = delete;
    Cutting& operator=(const Cutting&) = delete;
    InodeId file() const { return file_; }

   private:
    Truncation& owner_;
    const InodeId file_;
  };

  Instant now() const { return endpoint_.executor().now(); }

  // The steps of truncate(). Those that return false, or nothing, need another round.
  struct Request;
  struct Round;
  Result<> find_file(Request& request, Round& round) const;
  bool may_cut(const Request& request, InodeId file) const;
  Result<> check_copy(const Request& request, InodeId file);
  // Marks the file, and gives it a last chunk of its own.
  Task<bool> take_file(Request* request, Round* round);
  Task<bool> end_chunks(Request* request, Round* round);
  Task<bool> cut_last_chunk(Request* request, Round* round);
  Task<std::optional<bus::FileInfo>> log_size(Request* request, Round* round);
  Task<bool> pause_after(Request* request, Error error);

  // Waits until no other truncation has the file, and marks it. unavailable: that took too long.
  Task<std::unique_ptr<Cutting>> take_turn(InodeId file);
  // These need a marked file.
  Task<> note_cut(NoteCutOp op, bool by_path);
  std::int64_t ctime_of_cut(InodeId file) const;  // bus::TruncateChunk::ctime_ns
  Task<> conclude_marked(InodeId file);
  Task<> try_to_conclude(InodeId file, UnfinishedCuts::Cut cut, Version* failed);
  // Returns the length of the chunk, or nothing if it has not been cut and never will be.
  Task<std::optional<std::uint64_t>> length_after(InodeId file, UnfinishedCuts::Cut cut, bus::Peer primary,
                                                  Version version);
  // The chunks that the file loses with a cut to `size`.
  std::vector<ChunkHandle> lost_chunks(InodeId file, std::uint64_t size) const;
  // Ends them all; the log drops the last ones already where there are more than `cut_max`. unavailable: a primary
  // does not answer. The first such step binds the retries of `request` to this file.
  Task<std::vector<EndedChunk>> end_lost_chunks(std::string path, InodeId file, std::uint64_t size,
                                                RequestId request = {});
  Task<> end_all(std::vector<ChunkHandle> handles);
  Task<> end(ChunkHandle handle);

  // Set once.
  const MasterState& state_;
  Journal& journal_;
  const ServerTable& servers_;
  PrimaryOrders& orders_;
  ActiveVersions& active_;
  ChunkActivator& activator_;
  CopyOnWrite& copies_;
  FileFreezer& freezer_;
  bus::Endpoint& endpoint_;
  const Settings settings_;

  // State.
  std::uint64_t last_cut_ = 0;            // number of an order to cut: (index of the log << 8) + how often it was tried
  std::map<ChunkHandle, Version> ended_;  // released by their primaries, at that version
  std::set<InodeId> cutting_;             // files
  std::set<InodeId> copied_;              // those of them that were found equal to their `copy`
  std::uint64_t begun_ = 0;
  std::array<std::uint64_t, 1021> last_begun_{};
  TaskGroup group_;
};

}  // namespace gfs::master
