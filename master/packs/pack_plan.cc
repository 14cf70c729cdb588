#include "master/packs/pack_plan.h"

#include <algorithm>
#include <map>
#include <utility>

namespace gfs::master {

PackPlan plan_pack(const std::vector<PackedFile>& files, std::uint64_t length) {
  // Files with the same part need the highest replica count of any of them, as with a shared chunk.
  struct Sharers {
    std::vector<InodeId> files;
    std::uint32_t replicas = 0;
  };
  std::map<std::pair<std::uint64_t, std::uint64_t>, Sharers> parts;
  std::uint64_t used = 0;
  for (const PackedFile& file : files) {
    Sharers& sharers = parts[{file.part.offset, file.part.size}];
    if (sharers.files.empty()) used += file.part.size;
    sharers.files.push_back(file.inode);
    sharers.replicas = std::max(sharers.replicas, file.replicas);
  }
  PackPlan plan;
  if (used * 4 > length) {
    std::map<std::uint32_t, std::size_t> counts;
    for (const auto& [part, sharers] : parts) ++counts[sharers.replicas];
    plan.goal = std::ranges::max_element(counts, {}, [](const auto& count) { return count.second; })->first;
  }
  for (auto& [part, sharers] : parts) {
    if (sharers.replicas != plan.goal) plan.moves.push_back(std::move(sharers.files));
  }
  return plan;
}

}  // namespace gfs::master
