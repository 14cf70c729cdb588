// SharedGoals: lowers the goal of a chunk once none of the files that have it asks for that many replicas.
//
// A chunk does not know its files, so this takes a scan. It runs under a new leader, after `setrep`, and daily,
// because the copy of an object can raise a goal too. It repeats sooner only
// while the state changes and some file still wants fewer replicas than its chunk has. PackCompactor handles packs.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <map>

#include "master/log/journal/journal.h"
#include "master/state/state.h"

namespace gfs::master {

class SharedGoals {
 public:
  SharedGoals(Executor& executor, const MasterState& state, Journal& journal)
      : executor_(executor), state_(state), journal_(journal) {}

  Task<> run();
  void note_replicas_changed() { is_due_ = true; }

 private:
  // The files that want fewer replicas than their chunk has, for the chunks in (after, last].
  struct Window {
    ChunkHandle after, last{UINT64_MAX};
    std::map<ChunkHandle, std::vector<InodeId>> files = {};
    std::size_t size = 0;
  };

  Task<> lower_all();
  Task<> find_owners(Window* window);
  Task<> find_borrowers(Window* window);
  // Narrows the window if it gets too large.
  void add(Window& window, ChunkHandle handle, const Chunk& chunk, InodeId file);
  Task<> lower(Window window);

  Executor& executor_;
  const MasterState& state_;
  Journal& journal_;
  bool is_due_ = true;
};

}  // namespace gfs::master
