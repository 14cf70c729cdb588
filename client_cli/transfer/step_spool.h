// StepSpool: holds the steps that are performed at the end of a copy, such as deletions. Their number is not limited, so
// all but the latest block are kept in an unnamed file in $TMPDIR.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/disk/posix_file.h"
#include "client_cli/transfer/tree_planner.h"

namespace gfs::transfer {

class StepSpool {
 public:
  // Of the step's node, only the type and the attributes are kept.
  Result<> add(const Step& step);
  std::uint64_t size() const { return size_; }
  // Passes the steps to `visit` one block at a time, in the order in which they were added. Stops at the first error.
  Result<> for_each_block(const std::function<Result<>(std::vector<Step>)>& visit) const;

 private:
  std::string block_;
  std::optional<Descriptor> file_;
  std::vector<std::size_t> written_;  // sizes of the blocks in the file
  std::uint64_t size_ = 0;
};

}  // namespace gfs::transfer
