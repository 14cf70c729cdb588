// SubtreeChanges: for each directory, the last change at or below it, as seen by a mount that ignores its own changes.
//
// The table is bounded. A change that it forgets counts as a change of every directory by another client.
//
// Pure; time is an argument. Owned by SubtreeLeases.
#pragma once

#include <cstdint>
#include <unordered_map>

#include "base/time.h"
#include "bus/messages/types.h"

namespace gfs::master {

class SubtreeChanges {
 public:
  static constexpr std::size_t kDirectoriesMax = 1 << 14;

  struct Change {
    bus::Stamp stamp = 0;
    Instant quiet_from{};  // the directory may be leased again
    void merge(const Change& other);
  };

  // `unknown` stands for all earlier changes.
  explicit SubtreeChanges(Change unknown) : everywhere_(unknown) {}

  // `mount` is 0 for any other client. Returns false if the directory already had this change.
  bool note(InodeId directory, std::uint64_t mount, Change change, Instant now);
  void note_everywhere(Change change) { everywhere_.merge(change); }
  // The changes by all clients except this mount, merged.
  Change foreign_to(std::uint64_t mount, InodeId directory) const;

 private:
  struct Directory {
    std::uint64_t last_mount = 0;
    Change by_last_mount, by_others;
  };

  void make_room(Instant now);

  std::unordered_map<std::uint64_t, Directory> directories_;  // no result depends on their order
  Change everywhere_;
};

}  // namespace gfs::master
