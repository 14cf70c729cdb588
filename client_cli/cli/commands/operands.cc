#include "client_cli/cli/commands/operands.h"

#include <glob.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "client_cli/cli/session/expansion.h"
#include "client_cli/cli/session/patterns.h"
#include "client_cli/cli/transfer/walk.h"
#include "client_cli/transfer/paths.h"

namespace gfs::cli {

namespace {

bool is_missing(const Error& error) { return error.code == Code::not_found || error.code == Code::not_a_directory; }

Result<bool> exists(Session& session, const std::string& text) {
  Result<std::string> path = session.path(text);
  if (!path) return fail(std::move(path));
  Result<FileInfo> info = stat(session, *path);
  if (!info && !is_missing(info.error())) return fail(std::move(info));
  return info.has_value();
}

// Returns a name that sorts shortly before all names with the prefix `start`, to use as the `after` of a listing.
std::string before(std::string start) {
  if (start.empty()) return start;
  const auto last = static_cast<unsigned char>(start.back());
  start.pop_back();
  if (last > 1) start += static_cast<char>(last - 1);
  return start;
}

// Page by page, because a directory may have millions of names.
Result<> list_names(Session& session, const std::string& directory, const std::string& start,
                    const std::function<bool(const NameFound&)>& visit) {
  Result<std::string> path = session.path(directory.empty() ? "." : directory);
  if (!path) return fail(std::move(path));
  std::string after = before(start);
  while (true) {
    auto ask = [&](Filesystem& filesystem) { return filesystem.list_page(*path, after); };
    Result<bus::List::Reply> page = session.run<bus::List::Reply>(ask);
    if (!page && is_missing(page.error())) return {};
    if (!page) return fail(std::move(page));
    for (const FileInfo& info : page->entries) {
      const std::string name(base_name(info.path));
      if (name <= after) return fail(Code::malformed, "{}: the master's pages are not in order at {}", *path, name);
      after = name;
      if (!name.starts_with(start) && name > start) return {};
      if (name.starts_with(start) && !visit({name, info.type == FileType::directory})) return {};
    }
    if (!page->more || page->entries.empty()) return {};
  }
}

Result<Words> paths_for(Session& session, const std::string& text, std::string pattern) {
  Result<bool> there = exists(session, text);
  if (!there) return fail(std::move(there));
  if (*there) return Words{text};
  pattern = escape_job_paths(session, pattern);
  if (!is_pattern(pattern)) return Words{literal_start(pattern)};
  Expansion by;
  by.list = [&session](const std::string& directory, const std::string& start,
                       const std::function<bool(const NameFound&)>& visit) {
    return list_names(session, directory, start, visit);
  };
  by.exists = [&session](const std::string& path) { return exists(session, path); };
  return expand(pattern, by);
}

// Expands a pattern to local files. As in other shells, a pattern without a match is taken literally.
Words local_paths(Session& session, const std::string& pattern, bool may_expand) {
  std::string path = local_path(pattern);
  std::error_code ignored;
  if (!may_expand || !is_pattern(pattern) || std::filesystem::exists(path, ignored)) return {std::move(path)};
  glob_t found{};
  Words paths;
  if (glob(escape_job_paths(session, pattern).c_str(), GLOB_TILDE, nullptr, &found) == 0)
    paths.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  globfree(&found);
  std::ranges::replace(paths, "-", "./-");  // the file, not standard input
  return paths.empty() ? Words{std::move(path)} : paths;
}

}  // namespace

Takes takes_at(const Command& command, std::size_t position, std::size_t count) {
  const std::vector<Takes>& kinds = command.takes;
  if (kinds.empty()) return Takes::new_path;
  const auto repeated = std::ranges::find_if(kinds, [](Takes one) { return one != Takes::text; });
  const auto from = static_cast<std::size_t>(repeated - kinds.begin());
  const std::size_t more = count > kinds.size() ? count - kinds.size() : 0;
  if (position > from) position -= std::min(position - from, more);
  return kinds[std::min(position, kinds.size() - 1)];
}

Words patterns_in(const Words& words) {
  Words patterns;
  for (const std::string& word : words) patterns.push_back(word.find_first_of("*?[") != std::string::npos ? word : "");
  return patterns;
}

std::string escape_job_paths(Session& session, const std::string& pattern) {
  if (std::getenv("GFS_JOB") == nullptr) return pattern;
  // In our own shell, the backslashes of a pattern stand for its quotes.
  const std::string_view special = session.in_shell() ? "*?[" : "*?[\\";
  std::string escaped = pattern;
  bool is_ambiguous = false;
  for (const char* path : {std::getenv("GFS_PATH"), std::getenv("GFS_EVENT_PATH"), std::getenv("GFS_EVENT_TARGET")}) {
    if (path == nullptr) continue;
    std::string further = escape_parts_of(path, escaped, special);
    is_ambiguous = is_ambiguous || (further != escaped && pattern != path);
    escaped = std::move(further);
  }
  if (is_ambiguous)
    session.warn(
        fmt::format("{} contains a part of the job's path, which is taken literally and not as a pattern", pattern));
  return escaped;
}

Result<> expand_operands(Session& session, const Command& command, const Words& patterns, Arguments& arguments) {
  const std::size_t count = arguments.count();
  const bool repeated = arguments.has("req");  // a retry must send the same request, even if the matches have changed
  Words expanded;
  for (std::size_t i = 0; i < count; ++i) {
    const std::string& pattern = patterns[arguments.places()[i]];
    const Takes takes = takes_at(command, i, count);
    if (!pattern.empty() && takes == Takes::path && !(repeated && is_pattern(pattern))) {
      Result<Words> paths = paths_for(session, arguments[i], pattern);
      const bool fine = !paths && paths.error().code == Code::not_found && arguments.has(command.missing_ok);
      if (!paths && !fine) return fail(std::move(paths));
      if (paths) expanded.insert(expanded.end(), paths->begin(), paths->end());
    } else {
      // Outside our own shell, the calling shell has already expanded local patterns.
      const bool ours = takes == Takes::local && !pattern.empty() && session.in_shell();
      const Words paths = ours ? local_paths(session, pattern, !repeated) : Words{arguments[i]};
      // Only one local path may follow cluster paths, because any others would be mistaken for cluster paths.
      if (paths.size() > 1 && command.takes.front() != Takes::local)
        return fail(Code::invalid_argument, "{} matches {} files, but only one is allowed here", pattern, paths.size());
      expanded.insert(expanded.end(), paths.begin(), paths.end());
    }
  }
  // If the destination of a transfer was omitted, add ".", so that the last match is not mistaken for it.
  const bool left_out = count < command.takes.size() && std::ranges::count(command.takes, Takes::local) > 0;
  if (left_out && expanded.size() > count) expanded.emplace_back(".");
  arguments.replace_rest(std::move(expanded));
  return {};
}

std::string local_path(const std::string& pattern) {
  const char* home = std::getenv("HOME");
  const bool in_home = pattern == "~" || pattern.starts_with("~/");
  std::string path;
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i] == '\\' && i + 1 < pattern.size()) ++i;
    path += pattern[i];
  }
  return in_home && home != nullptr ? home + path.substr(1) : path;
}

}  // namespace gfs::cli
