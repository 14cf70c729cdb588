#include "tests/sim/checkers/load/overload.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/mutant.h"
#include "master/state/op.h"
#include "master/state/state.h"

namespace gfs::sim {

namespace {

constexpr std::uint64_t kWirePercentMax = 125;
constexpr std::uint64_t kWirePerOperation = 16 << 10, kWirePerRecord = 2 << 10;
constexpr std::size_t kDefaultGoal = 3;

void note_drops(const master::Chunk& chunk, const master::ReconfigureOp& change, std::vector<std::string>& drops) {
  const auto& before = chunk.configuration;
  const bool ends_move = before.members.size() > kDefaultGoal && change.members.size() >= kDefaultGoal;
  for (const ServerId member : before.members) {
    if (std::ranges::count(change.members, member) > 0 || (ends_move && !before.joins(member))) continue;
    drops.push_back(
        fmt::format("server {} was dropped from chunk {} with version {}", member, change.handle, change.from.next()));
  }
}

}  // namespace

Reactions reactions_in_log(const MasterLogs& logs, std::uint64_t chunk_size) {
  const ScopedMutant without_bug("");
  master::MasterState state(chunk_size);
  Reactions reactions;
  for (const master::LogRecord& record : master_log(logs)) {
    const Result<master::Op> op = master::decode_op(record.op);
    if (!op) continue;  // a marker without effect
    if (const auto* change = std::get_if<master::ReconfigureOp>(&op->body)) {
      const std::optional<master::Chunk> chunk = state.chunks().find(change->handle);
      if (chunk && chunk->configuration.version == change->from) {
        ++reactions.reconfigurations;
        note_drops(*chunk, *change, reactions.drops);
      }
    }
    state.apply(*op, record.header.index);
    if (const auto* added = std::get_if<master::AllocateChunkOp>(&op->body)) {
      const std::optional<master::Chunk> chunk = state.chunks().find(added->handle);
      if (chunk && added->members.size() < chunk->goal)
        reactions.drops.push_back(
            fmt::format("chunk {} began with only {} members", added->handle, added->members.size()));
    }
  }
  return reactions;
}

double WireUse::per_useful_byte() const {
  return useful == 0 ? 0 : static_cast<double>(sent - std::min(sent, idle)) / static_cast<double>(useful);
}

std::uint64_t WireUse::allowed() const {
  return useful * kWirePercentMax / 100 + 2 * idle + operations * kWirePerOperation + records * kWirePerRecord;
}

std::vector<std::string> check_overload(const std::vector<std::string>& failures, const Reactions& reactions,
                                        const WireUse& wire) {
  std::vector<std::string> violations;
  for (const std::vector<std::string>* list : {&failures, &reactions.drops, &reactions.incidents}) {
    if (list->empty()) continue;
    violations.push_back(list->front() + (list->size() > 1 ? fmt::format(" (and {} more)", list->size() - 1) : ""));
  }
  if (wire.sent > wire.allowed()) {
    violations.push_back(fmt::format("the machines sent {} bytes for {} useful bytes, and the limit is {}", wire.sent,
                                     wire.useful, wire.allowed()));
  }
  return violations;
}

}  // namespace gfs::sim
