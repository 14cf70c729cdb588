// Chooses the target of a put or get. It is path_in(), except that --update continues an earlier copy of a directory
// instead of making another copy inside it.
#pragma once

#include <functional>
#include <string>

#include "client_cli/cli/transfer/copy_record.h"
#include "client_cli/cli/transfer/destination.h"
#include "client_cli/transfer/tree_planner.h"

namespace gfs::cli {

using namespace transfer;

// The two sides of a command with one directory as its source.
struct CopySides {
  CopyRecord record;
  std::function<Result<Tree>()> open_source;
  std::function<bool(const std::string& name)> source_has;
  std::function<Result<Tree>(const std::string& path)> open_target;
  std::function<std::string()> identity;  // of the destination, for the record
  std::string destination_name;           // its last name
  std::string contents;  // the command up to its destination, in the form that copies the contents of the source
};

struct CopyTarget {
  std::string path;
  std::function<void()> created;  // for TreeCopy::add(); may be empty
};

// `sides` is called only if the source is a directory. Error: `refused` if the command has two readings.
Result<CopyTarget> choose_target(const Destination& destination, const Named& source, bool several, Choice choice,
                                 const std::function<CopySides()>& sides);

}  // namespace gfs::cli
