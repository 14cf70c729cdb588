// Finds the end of the local shell command that follows
// or ! on a line of gfs-cli. Pure.
//
//   ls | grep x | wc -l; pwd          ->   " grep x | wc -l"
//   ls | while read f; do ...; done   ->   all of it
#pragma once

#include <cstddef>
#include <string_view>

namespace gfs::cli {

// Returns the position of the first ; or newline outside quotes, loops, conditions and parentheses, or else the size of
// the line. The rest belongs to gfs-cli, and must never reach the local shell: `ls | wc; rm -r /a`.
std::size_t end_of_shell_text(std::string_view line, std::size_t from);

}  // namespace gfs::cli
