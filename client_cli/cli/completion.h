// Completion: what Tab offers. Pure: the caller knows what there is.
//
//   ls /lo|        ->  inserts "gs/" (the only candidate), or the common start of all candidates
//   cat "/my fi|   ->  inserts 'le" ', because the quote is open
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "client_cli/cli/session/command.h"
#include "client_cli/cli/session/words.h"

namespace gfs::cli {

struct Completion {
  std::string insert;                   // at the cursor, quoted as needed
  std::vector<std::string> candidates;  // to show, if there are several
};

// The names in a directory; directories end with a slash.
using Names = std::function<std::vector<std::string>(const std::string& directory)>;

// The names of one kind of argument, such as servers.
struct KnownNames {
  std::vector<std::string> usual;
  std::vector<std::string> others = {};  // such as addresses and ids; offered only if no usual name fits
};

struct Directories {
  Names remote;  // gets paths as they were typed, perhaps relative
  Names local;
  std::function<KnownNames(Takes)> known = {};
};

// What may stand in the place of the word at the cursor.
struct Offer {
  std::string kept;                // the start of the word that the names do not repeat: "/logs/"
  std::vector<std::string> names;  // sorted; each begins with the rest of the typed word
  bool operator==(const Offer&) const = default;
};
Offer offer(const Typing& typing, const Directories& directories);

Completion complete(std::string_view line_to_cursor, const Directories& directories);

}  // namespace gfs::cli
