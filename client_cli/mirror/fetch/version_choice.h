// VersionChoice: decides whether the source's version of a file or a mirror's copy gets the name. The other version is
// kept, so a wrong choice loses nothing. The first rule that applies decides:
//
//   1. A file that has changed since the restore stays.
//   2. A continuation beats its prefix, unless the file was shortened later.
//   3. A mirror that is wholly ahead of the backup wins, and one that is wholly behind it loses.
//   4. The version with the higher order wins. Without an order, the mtime decides.
//
// It changes neither side. Owned by FetchBack.
#pragma once

#include <algorithm>

#include "bus/files/database_files.h"
#include "client_cli/mirror/fetch/source_history.h"

namespace gfs::mirror {

// One version of a file or link, or of a database together with its journals.
struct FileVersion {
  static Task<FileVersion> in(Target& tree, std::string name, bool is_database) {
    FileVersion version{name, {}, is_database};
    if (std::optional<Entry> main = co_await tree.find(name)) version.files.push_back(*std::move(main));
    for (const std::string& journal : is_database ? companions_of(name) : std::vector<std::string>()) {
      const std::optional<Entry> found = co_await tree.find(journal);
      if (found && found->is_plain_file()) version.files.push_back(*found);
    }
    co_return version;
  }

  bool has_main() const { return !files.empty() && main().name == name; }
  const Entry& main() const { return files.front(); }
  const Entry& newest() const {
    return *std::ranges::max_element(
        files, {}, [&](const Entry& file) { return has_data(file) ? file.attributes.mtime_ms : INT64_MIN; });
  }
  std::string suffix_of(const Entry& file) const { return file.name.substr(name.size()); }
  // A database ignores an empty journal, and rebuilds the index of its log.
  bool has_data(const Entry& file) const {
    return file.name == name || (file.size > 0 && is_copied_companion(file.name));
  }
  // Returns null unless the file with this suffix has data.
  const Entry* find(const std::string& suffix) const {
    const auto found = std::ranges::find(files, name + suffix, &Entry::name);
    return found != files.end() && has_data(*found) ? &*found : nullptr;
  }

  std::string name;
  std::vector<Entry> files;  // the main file comes first
  bool is_database = false;
};

struct Verdict {
  enum class Winner : std::uint8_t {
    both,  // the source has everything that the copy has, and nothing needs to be said
    source,
    copy,
    undecided,  // the copy gets the name, and the source's version stays beside it
  };
  Winner winner = Winner::both;
  std::string_view why = {};
  bool loser_is_prefix = false;  // so it need not be kept
};

class VersionChoice {
 public:
  VersionChoice(ClusterTree& source, Target& into, Target& from, SourceHistory& history)
      : source_(source), into_(into), from_(from), history_(history) {}

  Task<Verdict> decide(FileVersion copy, FileVersion present);

 private:
  enum class Overlap : std::uint8_t { none, same, source_is_prefix, copy_is_prefix };
  struct Rank {
    std::strong_ordering of_main, of_all;  // the copy, compared with the source's version
    bool has_order;
  };

  bool looks_unchanged(const Entry& copy, const Entry& present) const;
  Task<Overlap> overlap_of(Entry copy, Entry present, Origin origin, bool is_database);
  Task<Verdict> choose(FileVersion copy, FileVersion present, Origin origin, Overlap overlap);
  Task<bool> was_shortened(Entry present, Origin origin);
  Task<Rank> rank(FileVersion copy, FileVersion present, Origin origin);

  ClusterTree& source_;
  Target &into_, &from_;
  SourceHistory& history_;
};

}  // namespace gfs::mirror
