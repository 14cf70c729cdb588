#include "master/state/deletion/deletion_warnings.h"

#include <optional>
#include <set>

#include "bus/files/fetch_names.h"

namespace gfs::master {

namespace {

std::string describe_loss(const DeletionRecords::Subject& subject, const DeletionRecords::Loss& loss) {
  using enum DeletionRecords::Kind;
  if (subject.kind == mass_deletion)
    return fmt::format("{} of the {} files in {} were removed or have expired", loss.files, loss.files_before,
                       subject.path);
  if (subject.kind == kept_by_fetch)
    return "a fetch has kept other versions of files in " + (subject.path == "/" ? "more directories" : subject.path);
  if (subject.kind >= restored_outdated && subject.path == "/") return "the master's log names more files";
  if (subject.kind == restored_outdated) return subject.path + " may lack some of its last changes, or have later ones";
  if (subject.kind == restored_without_journal)
    return "the database " + subject.path + " was restored without its journal";
  const std::string files = fmt::format("{} {} from {}", loss.files, loss.files == 1 ? "file" : "files", subject.path);
  if (subject.kind == purged_early) return fmt::format("the trash has purged {} early", files);
  if (subject.kind == processed_before_mirror)
    return fmt::format("workers removed {} before the mirror {} had caught up", files, subject.reader);
  if (subject.reader.empty()) return files + " expired before other mirrors or groups had caught up";
  return fmt::format("{} expired before the {} {} had caught up", files,
                     subject.kind == missed_by_mirror ? "mirror" : "consumer group", subject.reader);
}

// Follows the renames of the directories above. Under another name of their own, the versions are ordinary files. The
// recorded path finds a directory that was restored from a snapshot, which is a copy.
std::optional<std::string> path_of_kept_versions(const Namespace& names, const DeletionRecords::Subject& subject) {
  if (names.inode(subject.directory) != nullptr && is_live(names, subject.directory) &&
      entry_name(names, subject.directory) == kFetchKeptName)
    return names.path_of(subject.directory);
  if (names.find(subject.path)) return subject.path;
  return std::nullopt;
}

}  // namespace

std::vector<DeletionWarning> recent_losses(const MasterState& state, WallMs now) {
  std::vector<DeletionWarning> warnings;
  std::set<std::string> kept;
  for (const auto& [recorded, loss] : state.deletions().losses()) {
    if (!DeletionRecords::is_reported(recorded, loss, now)) continue;
    DeletionRecords::Subject subject = recorded;
    if (subject.kind == DeletionRecords::Kind::kept_by_fetch) {
      const std::optional<std::string> path = path_of_kept_versions(state.names(), subject);
      if (!path || !kept.insert(*path).second) continue;
      subject.path = *path;
    }
    warnings.push_back(
        {std::string(DeletionRecords::health_code(subject.kind)), describe_loss(subject, loss), subject.path});
  }
  return warnings;
}

}  // namespace gfs::master
