// Decides how an entry of a source tree differs from its copy. It serves put, get, cp and mirror. Pure.
#pragma once

#include <string_view>

#include "client_cli/client/transfer/tree_cursor.h"

namespace gfs::transfer {

// Whether two files or links count as equal without being read. Files are compared by size and modification time.
bool same_content(const Node& source, const Node& there);
// An attribute that the source does not have matches any value.
bool same_attributes(const bus::Attributes& source, const bus::Attributes& there);
// Whether a listing of a tree has the first relative path before the second.
bool listed_before(std::string_view first, std::string_view second);

}  // namespace gfs::transfer
