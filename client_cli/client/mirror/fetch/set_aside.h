// Keeps the files of a restored source that a fetch replaces, although they may have later writes than their copies.
#pragma once

#include "client_cli/client/mirror/state/names.h"

namespace gfs::mirror {

// Renames `main` to MAIN.restored-N, and returns that name. `names` has it first, and then its journals, which keep their
// suffixes. If it has only journals, they follow the file that an interrupted call has renamed.
Task<std::string> set_aside(Target& source, std::string main, std::vector<std::string> names);
// Undoes that. `names` begins with the main file, which is renamed last.
Task<> put_back(Target& source, std::string aside, std::vector<std::string> names);

}  // namespace gfs::mirror
