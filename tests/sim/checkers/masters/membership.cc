#include "tests/sim/checkers/masters/membership.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/mutant.h"
#include "master/state/op.h"
#include "master/state/state.h"
#include "tests/sim/cluster/master_log.h"

namespace gfs::sim {

bool spares_servers(const std::set<std::string>& faults) {
  static const std::set<std::string> kHarmless = {"crash_master", "crash_client"};
  return std::ranges::includes(kHarmless, faults);
}

std::string check_membership(const MasterLogs& logs, std::uint64_t chunk_size, bool moves) {
  const ScopedMutant sound("");
  master::MasterState state(chunk_size);
  std::set<ChunkHandle> grown;  // they have an additional member
  for (const master::LogRecord& record : master_log(logs)) {
    Result<master::Op> op = master::decode_op(record.op);
    if (!op) continue;  // a marker without effect
    const auto* change = std::get_if<master::ReconfigureOp>(&op->body);
    std::optional<master::Chunk> chunk;
    if (change != nullptr) chunk = state.chunks().find(change->handle);
    if (chunk && !chunk->configuration.unwritten && chunk->configuration.version == change->from) {
      if (moves && change->members.size() > chunk->configuration.members.size()) grown.insert(change->handle);
      for (ServerId member : chunk->configuration.members) {
        if (chunk->configuration.joins(member) || std::ranges::find(change->members, member) != change->members.end())
          continue;
        if (grown.erase(change->handle) > 0) continue;
        return fmt::format("server {} was dropped from chunk {} with version {}, though it was healthy", member,
                           change->handle, change->from.next());
      }
    }
    state.apply(*op, record.header.index);
  }
  return {};
}

}  // namespace gfs::sim
