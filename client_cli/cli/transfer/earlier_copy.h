// Decides what `put -r --update photos /backup` means if /backup exists: is it an earlier copy of photos, or the directory
// in which the copy belongs? This is needed only if CopyRecord has no answer.
//
// Equal names prove nothing, because two cameras produce the same names. A file that also has the same size and time is
// evidence of a copy. If the names suggest a copy and the evidence does not, or the reverse, the command is ambiguous.
#pragma once

#include <cstdint>

#include "client_cli/transfer/tree_cursor.h"

namespace gfs::cli {

using namespace transfer;

// How the entries of a directory relate to a source tree.
struct Resemblance {
  std::uint64_t equal = 0;                    // files with the same path, size and time
  std::uint64_t older = 0;                    // files with the same path that an update would replace with a newer file
  std::uint64_t newer = 0;                    // other entries that an update would replace
  std::uint64_t foreign = 0;                  // files whose path is not in the source
  std::uint64_t names = 0, common_names = 0;  // directly in the directory, and those of them that the source has, too
};
// Reads the directory to its end.
Result<Resemblance> compare_trees(TreeCursor& source, TreeCursor& directory);

enum class Reading : std::uint8_t { earlier_copy, parent, ambiguous };
// `same_name`: the directory has the name of the source. `deletes`: with --delete, which needs stronger evidence.
Reading reading_of(const Resemblance& found, bool same_name, bool deletes);

}  // namespace gfs::cli
