// The two records that a mirror keeps, both as JSON: the marker in the target, and the report in the source's cursor.
#pragma once

#include "base/runtime/task_group.h"
#include "client_cli/mirror/state/names.h"
#include "client_cli/mirror/state/turnover.h"

namespace gfs::mirror {

// The file kMarkerName. It ties the target to one source directory.
struct Marker {
  std::string id;  // random; identifies this target
  std::string cluster;
  std::uint64_t inode = 0;  // of the source directory
  std::uint64_t source_epoch = 0, target_epoch = 0;
  WallMs scanned_ms = 0;       // the end of the last comparison of the whole tree; 0: one is required
  WallMs verified_ms = 0;      // the same, of one that also compared block hashes
  bool held = false;           // removals wait for `mirror allow`
  WallMs held_ms = 0;          // since when
  bool restored = false;       // the hold is for a restore of the source
  bool has_kept = false;       // versions have been kept during the hold
  bus::EventPosition allowed;  // removals that were caused up to this position are confirmed
  WallMs emptied_ms = 0;       // when most files were found emptied; 0: never, or an operator has seen it
  bool has_offsets = true;     // a scan has been demanded that converts old copies of logs (migration/log_gaps.h)
  std::uint64_t process = 0;   // counts the processes that have used the target; only the latest may change it
  std::string name = {};       // of that process's mirror
  WallMs reports_ms = 0;       // the longest pause between its reports
  // The target has the source's changes up to `done`, and hardly any after `read`. Epoch 0: unknown. These change often,
  // so they are in an extended attribute.
  bus::EventPosition done = {}, read = {};

  void hold(WallMs now) {
    if (!std::exchange(held, true)) held_ms = now;
  }
  void release() { held = restored = has_kept = false; }
  bool warns_of_emptied(WallMs now) const { return emptied_ms != 0 && now - emptied_ms < to_ms(72h); }
  // Whether an operator has to look at the kept versions before the hold may end.
  bool awaits_operator() const { return held && restored && has_kept; }
};

class MarkerFile {
 public:
  explicit MarkerFile(Target& target) : target_(target) {}

  // Returns false if the target has no marker. refused: it cannot be parsed. conflict: it vanished meanwhile.
  Task<bool> load();
  Task<> save();
  // A target without extended attributes stores nothing.
  Task<> save_position();
  // Whether the file is still the one that was last loaded or saved.
  Task<bool> unchanged();

  Marker marker;

 private:
  Task<> read();

  Target& target_;
  std::optional<Entry> seen_;
  Semaphore turn_{1};
};

// The note of the cursor. `mirror ls` shows it.
struct Report {
  std::string id;  // of the target's marker; empty: the cursor's position belongs to no target
  std::string source, target;
  std::string state;  // ok, copying, failing, held, offline or refused
  std::string why;
  std::string warning;  // makes the cluster report GFS_MIRROR_WARNING
  std::uint64_t waiting = 0, missed = 0;
  WallMs reported_ms = 0;       // by the mirror's clock
  std::int64_t allowed_ms = 0;  // the last `mirror allow` that the mirror has acted on

  Turnover::Removed removed;  // these count towards a mass deletion ...
  WallMs removed_ms = 0;      // ... for an hour from this time
  bool lost_writes = false;   // the target has failed a sync, so files of the right size may lack blocks

  // When the mirror last reported that it had caught up, it had the files from this long before. -1: it never has.
  WallMs lag_ms = -1;

  // Returns an empty report for a note that it does not understand.
  static Report parse(const std::string& note);
  // Shortens the texts until the note fits.
  std::string note() const;
};

}  // namespace gfs::mirror
