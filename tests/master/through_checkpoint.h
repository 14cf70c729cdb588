// Saves a state as the pieces of a checkpoint, and loads it again.
#pragma once

#include "master/log/checkpoint/frozen_state.h"

namespace gfs::master {

inline Result<MasterState> through_checkpoint(const MasterState& state) {
  StateLoader loader(state.chunk_size());
  FrozenState frozen(state);
  PieceKind kind{};
  for (std::string piece; frozen.next(kind, piece);) {
    if (Result<> added = loader.add(kind, piece); !added) return fail(std::move(added));
  }
  return loader.finish();
}

}  // namespace gfs::master
