// JournalReplay: reads the journal's segments at a start, and decides whether any records are missing.
//
// A segment that is absent, short, unreadable or corrupt is damage, unless a crash explains it. The intact records are
// still returned.
//
// Owned by Recovery.
#pragma once

#include <functional>
#include <map>

#include "chunkserver/journal/journal_end.h"

namespace gfs::chunkserver {

class JournalReplay {
 public:
  JournalReplay(Disk& disk, EndMarker& end_marker) : disk_(disk), end_marker_(end_marker) {}

  // Reads the headers.
  Task<> list();
  Lsn first_segment() const { return first_segment_; }  // even if it never really began; 0: there is none
  Lsn last_without_index() const { return unaware_; }   // the last segment of a program without an index

  // Passes on the records in order, and makes them durable. Damage is noted durably (damaged_files.h).
  Task<> read(std::function<void(SegmentContents)> take);
  bool damaged() const { return damaged_; }
  const std::vector<Lsn>& damaged_segments() const { return damaged_segments_; }
  const SegmentSizes& segments() const { return segments_; }
  Lsn last_lsn() const { return last_lsn_; }

 private:
  Task<SegmentContents> read_intact(Lsn first, bool last);
  Task<SegmentContents> read_damaged(Lsn first);
  Task<> settle_end(std::string path, const SegmentContents* contents, Bytes bytes);
  Task<> check_end();
  Task<> note_damage(std::string why);

  Disk& disk_;
  EndMarker& end_marker_;
  SegmentSizes segments_;
  std::map<Lsn, bool> empty_;  // segments that lack a header, and whether later ones show that they had records
  Lsn first_segment_ = 0, unaware_ = 0, last_lsn_ = 0;
  Lsn last_without_marker_ = 0;  // the last segment of a program that does not know the end marker
  bool damaged_ = false;
  std::vector<Lsn> damaged_segments_;
};

}  // namespace gfs::chunkserver
