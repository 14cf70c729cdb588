// WriteStreams: how many new chunks each server is receiving at present, so that concurrent writers get different links.
//
// A chunk counts from its placement until its file is complete or has moved on. That is at most a few seconds, unless its
// primary keeps reporting that its writers have to wait. Files that are written one after the other therefore do not
// affect each other's placement.
//
// Soft state. Owned by ChunkPlacer. Pure: time is an argument.
#pragma once

#include <map>
#include <vector>

#include "master/state/state.h"

namespace gfs::master {

class WriteStreams {
 public:
  void note_placed(InodeId file, std::uint32_t index, std::vector<ServerId> members, Instant now) {
    if (streams_.size() < kStreamsMax || streams_.contains(file))
      streams_[file] = {index, std::move(members), now + kQuiet};
  }
  void note_busy(InodeId file, Instant now) {
    if (const auto found = streams_.find(file); found != streams_.end()) found->second.until = now + kQuiet;
  }

  // The streams by server, for placing the next chunk of `file`. Forgets those that have ended.
  std::map<ServerId, std::uint32_t> count(const MasterState& state, InodeId file, Instant now) {
    std::erase_if(streams_, [&](const auto& one) {
      const Inode* inode = state.names().inode(one.first);
      if (inode == nullptr || one.first == file || now >= one.second.until) return true;
      return !state.names().is_unfinished(one.first) && inode->size > one.second.index * state.chunk_size();
    });
    std::map<ServerId, std::uint32_t> counts;
    for (const auto& [inode, stream] : streams_) {
      for (const ServerId member : stream.members) ++counts[member];
    }
    return counts;
  }

 private:
  static constexpr Duration kQuiet = 3s;
  static constexpr std::size_t kStreamsMax = 128;

  struct Stream {
    std::uint32_t index = 0;
    std::vector<ServerId> members;
    Instant until;
  };

  std::map<InodeId, Stream> streams_;
};

}  // namespace gfs::master
