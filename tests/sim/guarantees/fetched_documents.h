// FetchedDocuments: files and databases that two mirrors copy at different times, and that are fetched after a restore.
//
// Each version has a number, and an earlier mtime than the version before. One database is replaced as a whole, and
// another is written in place, so that its newest bytes survive the restore.
#pragma once

#include <array>

#include "base/random.h"
#include "client_cli/mirror/options.h"
#include "client_cli/mirror/state/names.h"

namespace gfs::sim::guarantees {

class FetchedDocuments {
 public:
  using Note = std::function<void(const std::string&)>;

  // The mirrors are below the directory `disk` of the real machine.
  FetchedDocuments(Random& random, std::string disk, Note note)
      : random_(random), disk_(std::move(disk)), note_(std::move(note)) {}

  // Both can be repeated after a failure.
  Task<> write_and_mirror(client::Filesystem& filesystem);
  // Fetches from both mirrors in a random order, and returns the violations.
  Task<std::vector<std::string>> fetch(client::Filesystem& filesystem);
  // The operator has looked at the kept versions.
  static Task<> remove_kept(client::Filesystem& filesystem);

 private:
  using Contents = std::map<std::string, std::string>;  // of a file and its journal, by suffix

  mirror::Options options(std::size_t number) const;
  std::unique_ptr<transfer::Target> target(client::Filesystem& filesystem, std::size_t number) const;
  Task<> write(client::Filesystem& filesystem);
  Task<> copy(client::Filesystem& filesystem, std::size_t number);
  Task<std::vector<std::string>> check(client::Filesystem& filesystem);

  Random& random_;
  const std::string disk_;
  const Note note_;
  int version_ = 0;
  std::array<int, 2> mirrored_{};
  std::map<std::string, Contents> before_fetch_;  // by name
};

}  // namespace gfs::sim::guarantees
