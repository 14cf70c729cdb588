// Parses and formats permissions and owners, such as "u+x", "0644", "-rw-r--r--" and "alice". Pure, except for the
// lookup of local user and group names.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "client_cli/client/filesystem.h"

namespace gfs::cli {

// Applies a chmod argument to a mode: octal digits, or clauses such as u+x,go-w,a=rX (with the letters rwxXst, or u, g
// or o to copy). Fails with invalid_argument.
Result<std::int64_t> changed_mode(std::string_view change, std::int64_t mode, bool directory);

// Returns the file's mode, or a default if none was set.
std::int64_t mode_or_default(const client::FileInfo& info);

// As in `find -type`: one of f, d, l, p, s, c and b.
char type_letter(const client::FileInfo& info);
// Returns mode_or_default() in the form "-rw-r--r--".
std::string mode_text(const client::FileInfo& info);
// Returns the local name, the number if there is no name, or "-" if no owner was set.
std::string user_text(std::int64_t uid);
std::string group_text(std::int64_t gid);

// Parses "USER", "USER:GROUP" or ":GROUP". Each part is a local name or a number.
Result<bus::Attributes> owner_of(std::string_view text);

}  // namespace gfs::cli
