// Pairing: the checks and records that tie a cursor in the source to the marker in the target.
//
// The cursor's position is used only if it belongs to this marker, and the marker only if it names this source. Any other
// combination is refused until `mirror allow`, because the mirror could otherwise overwrite the wrong directory, or fill
// the empty mount point of a missing disk.
#pragma once

#include "base/random.h"
#include "client_cli/mirror/options.h"
#include "client_cli/mirror/state/marker.h"

namespace gfs::mirror {

// Records in the cursor why a mirror cannot start, so that a mirror that has never worked is noticed too. Unless the
// failure `may_pass`, it is a warning.
Task<> report_failed_start(const Options& options, Filesystem& source, std::string why, bool may_pass);

// What a process knows from its earlier runs.
struct ProcessMemory {
  std::string target;        // Marker::id
  std::uint64_t number = 0;  // as in Marker::process; 0: it has none yet
  bool lost_writes = false;  // as in Report
};

class Pairing {
 public:
  Pairing(const Options& options, Filesystem& source, Target& target, ProcessMemory& process)
      : options_(options), source_(source, options.source), target_(target), process_(process), marker_file_(target) {}

  // Checks both sides, and returns the position after which events must be read. Marker::scanned_ms then says whether
  // the whole tree must be compared.
  Task<bus::EventPosition> establish(Random& random);
  // Both fail with Code::conflict if that side is no longer the one that establish() found.
  Task<> check_source();
  Task<> check_target();

  struct Status {
    std::string state, why, warning;
    std::uint64_t waiting = 0, missed = 0;
    std::optional<bus::EventPosition> done = {};  // the cursor stays if this is empty
    bool caught_up = false;
    Instant has_until{};  // if it has caught up: with the source of this time
  };
  // Updates the cursor. Returns true if an operator has confirmed the held removals.
  Task<bool> report(Status status);

  // After an I/O error of a disk, this makes the next run compare block hashes, also in another process.
  Task<> note_failure(Error error);

  // The removals of the last hour are stored with each report, so that short runs add up.
  void load_removals(Turnover& turnover);
  void note_removals(Turnover& turnover);

  bool has_source() const { return inode_.value != 0; }
  MarkerFile& marker_file() { return marker_file_; }
  ClusterTree& source() { return source_; }

 private:
  // Applies a `mirror allow` to the changes up to this position.
  void confirm(bus::EventPosition position);
  Task<> check_sides();
  // Waits while a later process uses the target, and then fails with Code::conflict.
  Task<> stand_by();
  Result<> check_no_overlap(const std::string& target) const;
  // Prepares the target, and refuses one that is a mount of the source.
  Task<> prepare_target();
  // The copies of open files are from another source, and may be the only ones.
  Task<> keep_open_copies();
  // Returns the reason why the mirror needs `mirror allow` to use the target, or "".
  Task<std::string> objection(bool has_marker);
  Task<> refuse(std::string why);
  Task<std::int64_t> write_cursor(Status status);

  const Options& options_;
  ClusterTree source_;
  Filesystem& filesystem_ = source_.filesystem();
  Executor& executor_ = filesystem_.executor();
  Target& target_;
  ProcessMemory& process_;
  MarkerFile marker_file_;
  Marker& marker_ = marker_file_.marker;
  std::optional<bus::ListCursors::Cursor> cursor_;  // as establish() found it
  Report report_;
  bool cursor_written_ = false;
  InodeId inode_;  // of the source directory
  Target::Identity identity_;
};

}  // namespace gfs::mirror
