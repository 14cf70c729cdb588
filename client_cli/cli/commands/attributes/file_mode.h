// Permission bits and owners as people write and read them: "u+x", "0644", "-rw-r--r--", "alice". Pure, but for the
// names of this machine's users.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "client_cli/client/filesystem.h"

namespace gfs::cli {

// What chmod does to a mode: octal digits, or clauses as u+x,go-w,a=rX (letters rwxXst, and u, g or o to copy).
// invalid_argument names what is wrong.
Result<std::int64_t> changed_mode(std::string_view change, std::int64_t mode, bool directory);

// What a file has if nobody has set a mode.
std::int64_t mode_or_default(const client::FileInfo& info);

// As in `find -type`: one of f, d, l, p, s, c and b.
char type_letter(const client::FileInfo& info);
// Returns mode_or_default() in the form "-rw-r--r--".
std::string mode_text(const client::FileInfo& info);
// The name on this machine, else the number; "-": nobody has set one.
std::string user_text(std::int64_t uid);
std::string group_text(std::int64_t gid);

// "USER", "USER:GROUP" or ":GROUP", each a name of this machine or a number.
Result<bus::Attributes> owner_of(std::string_view text);

}  // namespace gfs::cli
