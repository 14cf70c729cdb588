#include "tests/sim/checkers/masters/group.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "base/mutant.h"
#include "master/log/recovery/directory_view.h"
#include "master/state/op.h"
#include "tests/sim/environment/sim_executor.h"

namespace gfs::sim {

namespace {

// Returns the state that a master would recover from this disk. Works on a copy, so the master may keep running.
Result<master::MasterState> state_on(const SimDisk& disk, std::uint64_t chunk_size) {
  SimExecutor world;
  SimDisk copy(world, 1);
  copy.restore(disk.image());
  const std::unique_ptr<Disk> mounted = copy.mount(world);
  return world.run(master::replay_directory(*mounted, chunk_size));
}

std::string difference(const std::string& one, const std::string& other) {
  const auto [here, there] = std::ranges::mismatch(one, other);
  const auto from = static_cast<std::size_t>(std::max<std::ptrdiff_t>(here - one.begin() - 60, 0));
  return fmt::format("'{}' instead of '{}'", one.substr(from, 160), other.substr(from, 160));
}

}  // namespace

void TermChecker::leads(const std::string& machine, std::uint64_t term) {
  const std::string& first = leaders_.try_emplace(term, machine).first->second;
  if (first != machine) history_.found("group", fmt::format("{} and {} both lead in term {}", first, machine, term));
}

std::uint64_t committed_index(const MasterLogs& logs) {
  const std::vector<master::LogRecord> log = master_log(logs);
  std::uint64_t committed = 0, last = 0;
  for (const master::LogRecord& record : log) committed = std::max(committed, record.header.committed());
  for (const master::LogRecord& record : log) {
    if (record.header.index <= committed && record.op.size() > 0) last = record.header.index;
  }
  return last;
}

std::string check_group(const MasterLogs& logs, std::uint64_t chunk_size, std::uint64_t reached) {
  const ScopedMutant sound("");
  const WholeLog log = whole_log(logs);
  if (!log.wrong.empty()) return log.wrong;
  std::vector<std::pair<std::size_t, master::MasterState>> states;
  for (std::size_t i = 0; i < logs.members.size(); ++i) {
    Result<master::MasterState> state = state_on(logs.members[i]->disk(), chunk_size);
    if (!state) return fmt::format("the directory of master {} cannot be read: {}", i, state.error().text());
    if (state->index() < reached)
      return fmt::format("master {} has entries up to {}, and {} was committed long ago", i, state->index(), reached);
    states.emplace_back(i, std::move(*state));
  }
  std::ranges::sort(states, {}, [](const auto& one) { return one.second.index(); });
  master::MasterState whole(chunk_size);
  auto next = log.records.begin();
  for (const auto& [number, state] : states) {
    for (; next != log.records.end() && next->header.index <= state.index(); ++next) {
      const Result<master::Op> op = master::decode_op(next->op);
      if (op) whole.apply(*op, next->header.index);
    }
    const std::string is = state.dump(), should = whole.dump();
    if (is != should)
      return fmt::format("the state of master {} at entry {} is not that of the log: {}", number, state.index(),
                         difference(is, should));
  }
  return {};
}

}  // namespace gfs::sim
