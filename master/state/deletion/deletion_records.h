// DeletionRecords: the recent removals in each area, and the losses that health reports.
//
// An area is the nearest directory that has a policy, or else a directory of the root. Its turnover is the data that was
// removed and then replaced by new data. That tells a recorder, whose trash is worth little, from an accident.
//
// Pure: part of the state that the log rebuilds, so that neither an election nor a restart hides a loss.
#pragma once

#include <map>
#include <string>

#include "master/state/namespace/namespace.h"

namespace gfs::master {

class DeletionRecords {
 public:
  static constexpr std::size_t kAreasMax = 256, kLossesMax = 64;  // the latter for each kind
  static constexpr WallMs kHour = 3'600'000, kDay = 24 * kHour;
  static constexpr std::uint64_t kMassMin = 100;  // files

  // On disk: append, never reorder.
  enum class Kind : std::uint8_t {
    mass_deletion,
    purged_early,
    missed_by_mirror,
    missed_by_group,
    processed_before_mirror,
    restored_outdated,
    restored_without_journal,
    kept_by_fetch
  };
  struct Subject {
    Kind kind{};
    std::string path;
    std::string reader = {};  // the mirror or the group
    InodeId directory = {};   // of kept versions, whose `path` is outdated after a rename
    auto operator<=>(const Subject&) const = default;
  };
  struct Loss {
    WallMs time = 0;  // of the latest file
    std::uint64_t files = 0;
    std::uint64_t files_before = 0;  // in the area, for a mass deletion
  };
  static std::string_view health_code(Kind kind);
  // A deletion is reported for a day, and a file in doubt until it is dismissed.
  static bool is_reported(const Subject& subject, const Loss& loss, WallMs now) {
    return subject.kind >= Kind::restored_outdated || now - loss.time < kDay;
  }

  // `before` is the usage of the area, including `removed`.
  void note_removal(const std::string& path, Usage before, Usage removed, bool replaced, WallMs now);
  // Files were brought back, so their removal does not become usual. The area has `files` now.
  void note_return(const std::string& path, std::uint64_t files);
  // Returns the bytes that an area, which has `bytes` now, has turned over. They count half after each day, and not at
  // all if most of its removed bytes were never replaced.
  std::uint64_t turnover(const std::string& path, std::uint64_t bytes, WallMs now) const;

  void note_loss(Subject subject, std::uint64_t files, WallMs now) { loss_of(std::move(subject), now).files += files; }
  // Also forgets the directories that have been purged, so that they do not use up the records.
  void note_kept_versions(const Namespace& names, std::string path, WallMs now);
  const std::map<Subject, Loss>& losses() const { return losses_; }
  // An operator has seen the losses with this code.
  void dismiss(std::string_view code);

  // Empty if there are no records.
  std::string freeze() const;
  Result<> load(std::string_view piece);

 private:
  struct Area {
    WallMs time = 0;          // of the last removal
    std::uint64_t bytes = 0;  // after it
    std::uint64_t unreplaced = 0, turnover = 0;
    WallMs hour_began = 0;
    std::uint64_t peak = 0, removed = 0, decline = 0;  // files, since then
    WallMs usual_at = 0;
    std::uint64_t usual = 0;  // the largest decline of an earlier hour, at about that time

    void advance(std::uint64_t present_bytes, WallMs now);
    void begin_hour(WallMs now);
  };

  Loss& loss_of(Subject subject, WallMs now);

  std::map<std::string, Area> areas_;
  std::map<Subject, Loss> losses_;
};

}  // namespace gfs::master
