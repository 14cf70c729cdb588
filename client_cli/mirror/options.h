// The settings of a mirror, and the totals of its work.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/time.h"
#include "client_cli/mirror/state/turnover.h"

namespace gfs::mirror {

struct Options {
  std::string name;        // of the mirror; its cursor is "mirror:NAME"
  std::string source;      // a directory of the source cluster
  std::string target;      // describes the target for people
  bool remove = false;     // --delete
  bool once = false;       // makes the target equal, and ends
  std::uint64_t rate = 0;  // bytes of file data per second; 0: no limit
  Duration every{};        // the interval between copies from a snapshot; 0: changes are copied as they happen
  Duration due{};          // the source raises a health code if the mirror is behind for this long; 0: never

  std::uint64_t backlog_bytes = 4 << 20;  // memory for paths that wait; this is about 14,000 paths
  // Removals need `mirror allow` if those of one hour exceed both this number and this share of the files.
  std::uint64_t free_removals = 100, free_percent = 5;

  std::function<void(const std::string&)> warn = [](const std::string&) {};
  // Called when the mirror has started, or waits for something that may pass.
  std::function<void()> started = [] {};
};

struct Totals {
  std::uint64_t files = 0;    // files and links that were copied, without logs
  std::uint64_t bytes = 0;    // sent to the target
  std::uint64_t removed = 0;  // files
  std::uint64_t missed = 0;   // bytes of logs that expired at the source before they were copied
  std::uint64_t failed = 0;   // names that the last pass of --once or --every could not copy
  Turnover turnover;
  bool lacks_xattrs = false;  // the target has refused an extended attribute
};

inline constexpr std::string_view kCursorPrefix = "mirror:";

// This is also the name of the snapshot for Options::every.
inline std::string cursor_name(const std::string& mirror) { return std::string(kCursorPrefix) + mirror; }
inline std::string file_snapshot_name(const std::string& mirror) { return cursor_name(mirror) + ":file"; }

}  // namespace gfs::mirror
