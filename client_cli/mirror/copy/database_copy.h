// DatabaseCopy: copies a database together with its journal or write-ahead log, as a crash would have left them.
//
// The files are of one moment if the companions are copied and verified while the main file stays the same. Otherwise they
// are copied from one snapshot. If only one of them has changed, it is replaced atomically. Otherwise the target switches:
//
//   1. The new files get the directory kNextName, in one rename.
//   2. The old main file is removed, so that it never has newer companions.
//   3. The companions get their names, and the main file last.
//
// So whatever is in kNextName can be moved to its name at any time, also by hand and without the source.
#pragma once

#include <set>

#include "bus/files/database_files.h"
#include "client_cli/mirror/copy/staging.h"
#include "client_cli/mirror/state/context.h"

namespace gfs::mirror {

// Whether a file that begins with these bytes is a database or a companion of one.
bool has_database_header(std::string_view start);
Task<bool> has_database_header(Content& file);

class DatabaseCopy {
 public:
  DatabaseCopy(Context& context, Staging& staging) : context_(context), staging_(staging) {}

  // Whether the file, or a companion of it, has the header of a database on either side.
  Task<bool> is_database(std::string name);
  // Whether the target has a companion of this name.
  Task<bool> has_companions(std::string name);

  // The cost is added to `rewritten`.
  Task<Copied> copy(Work work, std::uint64_t* rewritten);
  // Completes a switch that was interrupted. The caller holds Context::names_turn.
  Task<> finish_switch();

 private:
  struct File {
    std::string name;
    std::optional<Entry> there = {};
    std::optional<Staged> staged = {};  // empty: the source has no such file
    bool is_damaged = false;            // in the target

    bool changes() const { return staged ? staged->is_new() : there.has_value(); }
  };
  using Files = std::vector<File>;  // the main file is the first

  Task<bool> has_header_in_source(std::string name);
  Task<bool> has_header_in_target(std::string name);
  Task<bool> is_newer_in_target(const Files& files);
  // Stages the files from this directory of the source cluster. Returns whether they are of one moment.
  Task<bool> capture(Files& files, std::string directory);
  Task<> capture_from_snapshot(Files& files);
  Task<> install(const Files& files);
  Task<> begin_switch(const Files& files);

  Context& context_;
  Staging& staging_;
  std::set<std::string> known_;  // main files
  bool may_be_switching_ = true;
  bool replaces_similar_ = false;  // the main file of the switch in progress
};

}  // namespace gfs::mirror
