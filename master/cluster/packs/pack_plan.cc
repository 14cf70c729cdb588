#include "master/cluster/packs/pack_plan.h"

#include <algorithm>
#include <map>
#include <utility>

namespace gfs::master {

namespace {

constexpr std::size_t kRepackedFilesMax = 8192;  // in one entry of the log

// Files with the same part need the highest replica count of any of them, as with a shared chunk.
struct PartSharers {
  RepackOp::Part part;
  std::uint32_t replicas = 0;
};

// A new pack is shorter than the old one.
void add_moves(std::vector<RepackOp::Part> parts, std::uint64_t length, PackPlan& plan) {
  std::size_t files = 0;
  std::uint64_t bytes = 0;
  for (RepackOp::Part& part : parts) {
    if (files == 0 || files + part.files.size() > kRepackedFilesMax || bytes + part.size >= length) {
      plan.moves.emplace_back();
      files = bytes = 0;
    }
    files += part.files.size();
    bytes += part.size;
    plan.moves.back().push_back(std::move(part));
  }
}

}  // namespace

std::uint32_t sparse_quarters_on(const FreeSpace& disk) {
  if (disk.due_from_trash() > 0) return 3;
  return disk.due_from_quarantine() > 0 ? 2 : 1;
}

PackPlan plan_pack(const std::vector<PackedFile>& files, std::uint64_t length, std::uint32_t sparse_quarters) {
  PackPlan plan;
  std::map<std::pair<std::uint64_t, std::uint64_t>, PartSharers> parts;
  for (const PackedFile& file : files) {
    const auto [offset, size] = file.part;
    const auto [at, is_new] = parts.try_emplace({offset, size}, PartSharers{{offset, size, {}}});
    if (is_new) plan.used += size;
    at->second.part.files.push_back(file.inode);
    at->second.replicas = std::max(at->second.replicas, file.replicas);
  }
  std::map<std::uint32_t, std::vector<RepackOp::Part>> by_replicas;
  for (auto& [place, sharers] : parts) by_replicas[sharers.replicas].push_back(std::move(sharers.part));
  if (plan.used * 4 > length * sparse_quarters)
    plan.goal = std::ranges::max_element(by_replicas, {}, [](const auto& one) { return one.second.size(); })->first;
  for (auto& [replicas, some] : by_replicas) {
    if (replicas != plan.goal) add_moves(std::move(some), length, plan);
  }
  return plan;
}

}  // namespace gfs::master
