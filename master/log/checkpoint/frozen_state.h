// FrozenState: the MasterState at one index, to be written while the state goes on changing. StateLoader is the way
// back.
//
// Freezing copies one pointer per page. A page that changes afterwards is copied first. The frozen state is read in
// pieces of some 16 KiB, in the order in which StateLoader takes them.
//
// Pure. On the thread of the state.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "master/state/state.h"

namespace gfs::master {

// In the order of the pieces. On disk: append, never reorder.
enum class PieceKind : std::uint8_t {
  head = 1,
  servers = 2,
  inodes = 3,
  entries = 4,
  chunks = 5,
  outcomes = 6,
  trash = 7,
  policies = 8,
  snapshots = 9,
  directives = 10,
  cursors = 11,
  absent = 12,
  groups = 13,
  disks = 14,
  attributes = 15,
  links = 16,
  unfinished = 17,
  packs = 18,
  retention = 19,
  masters = 20,
  keys = 21,
  names = 22,
  alerts = 23,
  pack_holds = 24,
  cursor_statuses = 25,
  pending_copy = 26,
  schedules = 27,
  details = 28,
  xattrs = 29,
  expired_gaps = 30,
  mounts = 31,
  losses = 32,
  confirmed_epoch = 33,
  cursor_paths = 34,
  directory_groups = 35,
  expiry = 36,
  order_lead = 37,
  deletions = 38,
  snapshot_locks = 39,
  schedule_locks = 40,
  restored = 41,
  claims = 42,
  undeletes = 43,
  cuts = 44,
  barred_files = 45,
  work = 46,
  holes = 47
};
inline constexpr PieceKind kLastPiece = PieceKind::holes;

class FrozenState {
 public:
  explicit FrozenState(const MasterState& state);

  // The next piece and its kind; false: there are no more.
  bool next(PieceKind& kind, std::string& piece);

 private:
  bool next_of(PieceKind kind, std::string& piece);

  void freeze_small_tables(const MasterState& state);
  void freeze_servers(const MasterState& state);

  PieceKind at_ = PieceKind::head;
  // Small tables are encoded at once. Those of one piece have none if it is empty.
  std::map<PieceKind, std::string> whole_;
  std::map<PieceKind, std::vector<std::string>> stacked_;  // the next piece is the last one
  // Large tables are encoded page by page.
  InodeTable::Frozen inodes_;
  InodeTable::FrozenAttributes attributes_;
  InodeTable::FrozenDetails details_;
  ChunkTable::Frozen chunks_;
  ClientSessions::Frozen sessions_;
  EntryMap::Frozen entries_, trash_, links_, unfinished_, packs_, xattrs_, undeletes_;
};

// Puts a state together from such pieces, and checks everything: pieces are read from disks.
class StateLoader {
 public:
  // `chunk_size`: as for MasterState.
  explicit StateLoader(std::uint64_t chunk_size);

  // malformed, naming what is wrong; conflict: the cluster has another chunk size.
  Result<> add(PieceKind kind, std::string_view piece);
  // Call after the last piece.
  Result<MasterState> finish();

 private:
  Result<> add_head(std::string_view piece);
  Result<> add_servers(std::string_view piece);
  Result<> add_absent(std::string_view piece);
  Result<> add_disks(std::string_view piece);
  Result<> add_masters(std::string_view piece);
  Result<> add_names(std::string_view piece);
  Result<> add_order_lead(std::string_view piece);
  Result<> add_confirmed_epoch(std::string_view piece);

  MasterState state_;
  PieceKind at_{};  // of the last piece
  InodeId last_inode_;
  std::uint64_t chunks_ = 0;
};

}  // namespace gfs::master
