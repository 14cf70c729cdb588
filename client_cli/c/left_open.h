// The files that a program has open for writing, and what becomes of them if it never closes them.
//
// Exit status 0 says that the program has done its work, so its files are closed then. If one cannot be stored, the status
// becomes 1. After any other status, no replacement is published. No runtime tells its finalizers the status, but
// on_exit() does, so the rule is here for all languages.
//
// Thread-safe. The child of a fork() starts without files.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "client_cli/c/core.h"

namespace gfs::c {

struct WrittenFile {
  enum class Step : std::uint8_t {
    sync,
    close,   // also fails if the last write has failed
    create,  // publishes a replacement only if its path is free
    drop
  };

  Core core;
  ClusterId cluster;
  std::string path;
  std::optional<InodeId> replaced;  // of a replacement: the file that its path had at the open, or 0
  ContentMark replaced_content;     // of that file, at the open
  // Both run on the client's thread, and leave the handle allocated.
  std::function<Task<>(client::Filesystem&, Step)> perform;
  std::function<bool()> is_empty;
};

void track(const gfs_file* file, WrittenFile written);
// Called before a file is closed. If the end of the process has taken the file, this returns the result of that, and the
// caller must leave the handle alone.
std::optional<Result<>> untrack(const gfs_file* file);
// Implements gfs_file_store_at_exit().
void store_at_exit(const gfs_file* file, int stores);
// If the end of the process has already closed the file, its close fails from now on, and so does the program.
void note_failed_write(const gfs_file* file);
// Implements gfs_file_leave(). `release` frees a handle. Returns whether the file waits for the end of the process.
Result<bool> leave(gfs_file* file, void (*release)(gfs_file*));
// Implements gfs_leave_files().
Result<> leave_all();

}  // namespace gfs::c
