// DecisionLog: the last decisions about chunks and servers, with their reasons; for `gfs-cli why`.
//
// Bounded: new decisions replace the oldest. Placements and deferrals may be very many, so they replace only their own
// kind. No decision depends on it.
//
// Owned by Master; lives on its loop.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>

#include "base/id.h"
#include "base/runtime/executor.h"

namespace gfs::master {

enum class Decided : std::uint8_t {
  placed,    // a new chunk; `server`: its primary
  dropped,   // a member, from a configuration
  joined,    // a member
  ordered,   // a copy; `server`: where to
  copied,    // the copy is a member
  failed,    // a copy, an activation or a move
  deferred,  // a copy
  marked,    // a server, by an operator
  limited,   // repair, by an operator
  moved,     // a replica, for balance; `server`: where to
};

struct DecisionRecord {
  WallMs time = 0;
  Decided what{};
  ChunkHandle chunk;  // 0: none
  ServerId server;    // nil: none
  std::string text;
};

class DecisionLog {
 public:
  static constexpr std::size_t kKept = 4096;  // placements, as many deferrals, and as many others
  static constexpr std::size_t kTextMax = 400;

  explicit DecisionLog(Executor& executor) : executor_(executor) {}

  void note(Decided what, ChunkHandle chunk, ServerId server, std::string text);
  // Newest first, until `visit` returns false.
  void visit(const std::function<bool(const DecisionRecord&)>& visit) const;

 private:
  Executor& executor_;
  std::array<std::deque<DecisionRecord>, 3> kept_;
};

std::string_view name_of(Decided what);

}  // namespace gfs::master
