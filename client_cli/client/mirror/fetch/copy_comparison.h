// CopyComparison: decides whether a mirror's copy replaces the file that the source has, and reports the reason.
//
// It changes neither side. Owned by FetchBack.
#pragma once

#include "client_cli/client/mirror/fetch/database_progress.h"
#include "client_cli/client/mirror/fetch/fetch_order.h"
#include "client_cli/client/mirror/fetch/latest_versions.h"
#include "client_cli/client/mirror/options.h"

namespace gfs::mirror {

using transfer::ClusterTree;

class CopyComparison {
 public:
  using Later = FetchOrder::Later;

  CopyComparison(const Options& options, ClusterTree& source, Target& from, FetchOrder& order,
                 const LatestVersions& versions)
      : options_(options), source_(source), from_(from), order_(order), versions_(versions) {}

  Task<bool> replaces(Entry copy, Entry present);
  Task<bool> replaces_link(Entry copy, Entry present);
  Task<bool> is_database(std::string name);
  // `copies` begins with the main file. `newest` is the latest mtime of the database's files in the source.
  Task<bool> is_newer_database(const std::vector<Entry>& copies, WallMs newest, Later later);
  // Whether the source's file must be kept beside the copy that replaces it.
  Task<bool> may_have_later_writes(std::string name);

 private:
  // Whether a copy that is the beginning of the source's file is nevertheless the later version.
  Task<bool> was_shortened(Entry copy, Entry present);
  // The log position does not date the bytes in a file's own chunks, because those survive a restore.
  Task<bool> differs_by_surviving_writes(std::string name);
  // A disk has no checksums, so damage looks like another version of a file that seems unchanged.
  Task<bool> may_have_damaged_copy(Entry present);
  // Returns whether a copy replaces the different file of the source.
  bool decide(const std::string& name, Later later, bool is_newer_by_mtime) const;
  void warn_of_replacement(const std::string& name) const;
  // Compares a file that was growing with its copy. Returns whether the copy is the longer one, or nothing unless one is
  // the beginning of the other.
  Task<std::optional<bool>> continues_source(Entry copy, std::optional<Entry> present);
  // A restored file has its old time, even if its servers have the newest bytes.
  Task<bool> is_contained(Entry copy);
  Task<std::optional<DatabaseProgress>> progress_in_source(std::string name);
  Task<std::optional<DatabaseProgress>> progress_in_target(const std::vector<Entry>& copies);
  // Whether a program has written the file in the source after this time. A fetch sets an mtime that is long past.
  Task<bool> was_written_after(std::string name, WallMs time);
  Task<bool> has_changed_since(std::string name, WallMs time);

  const Options& options_;
  ClusterTree& source_;
  Target& from_;
  FetchOrder& order_;
  const LatestVersions& versions_;
};

}  // namespace gfs::mirror
