// Expands the arguments of a command: patterns to the matching paths, and ~ to the home directory. execute() does this
// for every command, according to Command::takes.
#pragma once

#include "client_cli/cli/session/command.h"

namespace gfs::cli {

// The kind of the argument at `position` of `count`.
Takes takes_at(const Command& command, std::size_t position, std::size_t count);

// Returns the patterns for words that an external shell has split. Their quoting is lost, so * ? [ are always special,
// and ~ never is. Only cluster paths are expanded in that case.
Words patterns_in(const Words& words);

// In the command of a worker or a watcher, escapes the parts of the job's path, whose name any uploader can choose. It
// warns if the script may have meant them as a pattern. Elsewhere it returns the pattern unchanged.
std::string escape_job_paths(Session& session, const std::string& pattern);

// `patterns` has one entry per parsed word (Statement::patterns). A name that exists literally is not expanded, and
// with --req nothing is. Fails with not_found if a pattern has no match, or with too_large.
Result<> expand_operands(Session& session, const Command& command, const Words& patterns, Arguments& arguments);

// Converts a pattern to a literal local path: expands a leading "~/", and removes the escaping backslashes.
std::string local_path(const std::string& pattern);

}  // namespace gfs::cli
