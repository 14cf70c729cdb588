// Shared by chmod and chown: applies one change to several paths, recursively with -R.
#pragma once

#include <functional>
#include <string_view>

#include "client_cli/cli/session/command.h"

namespace gfs::cli {

// Returns the attributes to set on a file.
using AttributeChange = std::function<Result<bus::Attributes>(const FileInfo&)>;
// Changes the paths in the arguments from `first` on, and continues after a failure. A link that is given as an
// argument is followed. Links inside a tree are skipped unless `with_links` is set.
Result<int> change_attributes(Session& session, std::string_view verb, const Arguments& arguments, std::size_t first,
                              bool with_links, const AttributeChange& change);

}  // namespace gfs::cli
