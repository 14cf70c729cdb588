// Finds commands by their task, for `help WORD` and for unknown commands. Pure.
//
// A word is looked up in the names of the commands, in a table of synonyms, in the summaries and in the help texts, and
// counts in that order. Case and common endings are ignored, so "Quotas" finds the same commands as "quota".
#pragma once

#include <vector>

#include "client_cli/cli/session/command.h"

namespace gfs::cli {

// Returns the commands that fit the words, the best first. Those that fit much worse than the best are left out.
std::vector<const Command*> search_commands(const Words& words);

// Returns the best command for a line that begins with an unknown word, or null. A mention in a help text is too weak
// to count here. The second word may be an operand, so it counts only in a command's name, as in "list snapshots".
const Command* command_for_task(const Words& words);

// Returns the subcommands of `command`, and the other commands that a user may mean by its name.
std::vector<const Command*> related_commands(const Command& command);

}  // namespace gfs::cli
