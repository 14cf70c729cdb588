// SmallCopy: copies small, closed files in batches. Each is read at once, and stored atomically together with the others.
#pragma once

#include <set>

#include "client_cli/mirror/copy/open_copies.h"
#include "client_cli/mirror/state/context.h"
#include "client_cli/transfer/packed_reads.h"

namespace gfs::mirror {

class SmallCopy {
 public:
  SmallCopy(Context& context, OpenCopies& open_copies) : context_(context), open_copies_(open_copies) {}

  // Copies one batch from Lane::small. It first calls `recall` with each name.
  Task<> copy_batch(std::function<void(const std::string&)> recall);
  // Whether that batch has this name.
  bool is_storing(const std::string& name) const { return storing_.contains(name); }

 private:
  Task<> read_and_store(std::vector<Work> batch);
  Task<std::optional<Filesystem::SmallFile>> read(Work work, const transfer::PackedFiles* packed);
  Task<std::optional<transfer::PackedFile>> read_alone(std::string name);

  Context& context_;
  OpenCopies& open_copies_;
  std::set<std::string> storing_;
};

}  // namespace gfs::mirror
