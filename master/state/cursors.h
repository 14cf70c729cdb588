// Cursors: named positions of event consumers, so that a consumer can continue after any pause.
//
// Pure: part of the state that the log rebuilds. Owned by MasterState.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/time.h"
#include "bus/messages/events.h"

namespace gfs::master {

// The state of a cursor besides its position. bus::SetCursor explains the fields.
struct CursorStatus {
  std::string scope;
  WallMs due = 0;
  WallMs caught_up = 0;  // in the master's time, which is not affected by jumps of the wall clock
  WallMs allowed = 0;
  std::string note;
  bool operator==(const CursorStatus&) const = default;

  // 0 without a due time.
  WallMs behind(WallMs now) const { return due > 0 && now > caught_up ? now - caught_up : 0; }
  bool overdue(WallMs now) const { return behind(now) > due; }
  // The text "warning" of a note that is a JSON object; otherwise empty.
  std::string warning() const;
};

struct Cursor {
  bus::EventPosition at;  // the last event that was processed
  WallMs moved = 0;       // the last time it was set
  CursorStatus status = {};
  std::string path = {};  // whose events it tracks; empty: not known yet
  bool operator==(const Cursor&) const = default;
};

// Whether a key that is limited to `directory` may use the cursor. An empty directory stands for a key without a limit.
bool in_scope(const Cursor& cursor, std::string_view directory);

class Cursors {
 public:
  static constexpr std::size_t kMost = 1000;
  static constexpr std::size_t kNameMax = 255;
  static constexpr std::size_t kNoteMax = 1024;
  static constexpr std::size_t kMostInScope = 100;  // so that one limited key cannot use up all cursors

  // nullptr: it does not exist.
  const Cursor* find(std::string_view name) const;
  const std::map<std::string, Cursor, std::less<>>& all() const { return cursors_; }

  // The error that set() would return: invalid_argument (a bad name), not_found (`advance`), too_large.
  Result<> check(std::string_view name, bool advance) const;
  // Whether a key that is limited to `directory` may set the cursor: already_exists, too_large.
  Result<> check_scope(std::string_view name, std::string_view directory) const;
  // Whether a consumer that watches `path` may set the cursor: already_exists.
  Result<> check_path(std::string_view name, std::string_view path) const;
  // `advance`: moves an existing cursor, and only forwards.
  Result<> set(std::string_view name, Cursor cursor, bool advance);
  // False: it did not exist.
  bool remove(std::string_view name);

  std::string freeze() const;
  // Adds what freeze() returned; malformed.
  Result<> load(std::string_view piece);
  // The statuses have their own piece, which is empty if no cursor has one. It is loaded after the cursors.
  std::string freeze_statuses() const;
  Result<> load_statuses(std::string_view piece);
  // The same holds for the paths.
  std::string freeze_paths() const;
  Result<> load_paths(std::string_view piece);
  std::string dump() const;

 private:
  std::map<std::string, Cursor, std::less<>> cursors_;
};

}  // namespace gfs::master
