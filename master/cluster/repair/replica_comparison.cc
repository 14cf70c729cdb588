#include "master/cluster/repair/replica_comparison.h"

#include <algorithm>

#include "base/mutant.h"
#include "base/probe.h"
#include "base/runtime/chores.h"

namespace gfs::master {

namespace {

constexpr Duration kCompareEvery = 200ms, kComparePause = 2ms;

}  // namespace

Task<> ReplicaComparison::run() {
  while (true) {
    co_await sleep_for_chore(endpoint_.executor(), kCompareEvery);
    if (std::set<ServerId> changed = take_changed(); !changed.empty()) co_await compare_chunks_of(std::move(changed));
  }
}

// The first report to this leader counts as well, because it does not know what happened under the last one.
std::set<ServerId> ReplicaComparison::take_changed() {
  std::erase_if(sessions_, [this](const auto& one) { return servers_.find(one.first) == nullptr; });
  std::set<ServerId> changed;
  for (const auto& [id, server] : servers_.all()) {
    const bool is_lost = servers_.gone(id, now());
    if (!is_lost && (!server.reported || !servers_.up(id, now()))) continue;
    const SessionId session = is_lost ? SessionId() : server.session;
    const auto [known, is_new] = sessions_.try_emplace(id, session);
    if (std::exchange(known->second, session) != session || is_new) changed.insert(id);
  }
  return changed;
}

Task<> ReplicaComparison::compare_chunks_of(std::set<ServerId> changed) {
  const auto has_changed = [&changed](ServerId server) { return changed.contains(server); };
  ChunkHandle after;
  for (std::size_t left = 0; left == 0;) {
    left = bus::ReadPositions::kHandlesMax;
    Batch batch;
    state_.chunks().walk(after, [&](ChunkHandle handle, const Chunk& chunk) {
      const Configuration& configuration = chunk.configuration;
      if (!configuration.unwritten && std::ranges::any_of(configuration.members, has_changed) &&
          !(MUTANT("led_chunks_not_compared") && active_.is_led(handle, chunk)))
        batch.emplace_back(handle, chunk);
      after = handle;
      return --left > 0;
    });
    co_await compare(std::move(batch));
    if (left == 0) co_await endpoint_.executor().sleep(kComparePause);
  }
  Orders orders;
  for (const auto& [server, session] : sessions_) {
    if (has_changed(server) && !session.nil()) orders[server].compared = session;
  }
  co_await send(std::move(orders));
}

Task<> ReplicaComparison::compare(Batch batch) {
  std::map<ServerId, std::vector<ChunkHandle>> handles;
  for (const auto& [handle, chunk] : batch) {
    for (const ServerId member : chunk.configuration.members) {
      if (!servers_.gone(member, now())) handles[member].push_back(handle);
    }
  }
  Positions positions;
  std::vector<Task<>> questions;
  questions.reserve(handles.size());
  for (auto& [server, its] : handles) questions.push_back(ask_server(server, std::move(its), &positions));
  (void)co_await all_of(std::move(questions));
  Orders orders;
  for (const auto& [handle, chunk] : batch) {
    withhold_lagging(handle, chunk, positions[handle], orders);
    if (positions[handle].empty() || active_.is_led(handle, chunk)) continue;
    if (!is_settled(handle, chunk, positions[handle])) {
      PROBE("a chunk was interrupted by the loss or restart of a member");
      active_.note_unsettled(handle);
    } else if (active_.has_restarted_primary(handle, chunk)) {
      PROBE("a chunk kept its version although its primary restarted");
      active_.forget_up_to(handle, chunk.configuration.version);
    }
  }
  co_await send(std::move(orders));
}

void ReplicaComparison::withhold_lagging(ChunkHandle handle, const Chunk& chunk, std::span<const Position> held,
                                         Orders& orders) {
  const Configuration& configuration = chunk.configuration;
  std::pair<Version, Serial> furthest;
  for (const Position& one : held) {
    // A version that was never active has no mutations.
    if (!configuration.joins(one.server) && one.serial.value > 0)
      furthest = std::max(furthest, {one.version, one.serial});
  }
  for (const Position& one : held) {
    const bool lags = one.returned && std::pair(one.version, one.serial) < furthest;
    if (lags || one.withheld) orders[one.server].required.push_back({handle, furthest.first, furthest.second});
    const bool lacks_version = one.returned && one.version < configuration.settled;
    if ((lags || lacks_version) && configuration.settled == configuration.version &&
        !MUTANT("returned_replica_not_compared"))
      active_.note_lagging_member(handle, configuration.version);
  }
}

Task<> ReplicaComparison::send(Orders orders) {
  std::vector<Task<bus::ReadPositions::Reply>> calls;
  calls.reserve(orders.size());
  for (auto& [server, order] : orders) calls.push_back(call(server, std::move(order)));
  (void)co_await all_of(std::move(calls));
}

Task<bus::ReadPositions::Reply> ReplicaComparison::call(ServerId server, bus::ReadPositions ask) {
  Result<bus::ReadPositions::Reply> answer = fail(Code::unavailable, "the server is silent");
  if (servers_.up(server, now())) {
    bus::Peer peer = bus::Peer::on(servers_.find(server)->route);
    answer = co_await endpoint_.call(std::move(peer), std::move(ask)).outcome();
  }
  if (!answer) sessions_.erase(server);  // its chunks are compared again when it is back, or lost
  co_return std::move(answer);
}

Task<> ReplicaComparison::ask_server(ServerId server, std::vector<ChunkHandle> handles, Positions* positions) {
  bus::ReadPositions ask{handles};
  bus::ReadPositions::Reply answer = co_await call(server, std::move(ask));
  if (answer.positions.size() != handles.size())
    co_await fail(Code::malformed, "server {} reports {} of {} positions", server, answer.positions.size(),
                  handles.size());
  for (std::size_t i = 0; i < handles.size(); ++i) (*positions)[handles[i]].push_back({answer.positions[i], server});
}

bool ReplicaComparison::is_settled(ChunkHandle handle, const Chunk& chunk, std::span<const Position> held) const {
  if (MUTANT("returned_replica_not_compared")) return true;
  const Version version = chunk.configuration.version;
  const auto is_equal = [&](const Position& one) {
    return one.version == version && one.serial == held.front().serial && one.length == held.front().length;
  };
  if (!std::ranges::all_of(held, is_equal)) return false;
  const Inode* file = state_.names().inode(chunk.inode);
  if (file == nullptr || chunk.sealed || chunk.shared()) return true;
  if (file->appends && active_.has(handle, version)) return false;
  const std::uint64_t length = held.front().length;
  return length == 0 || chunk.index * state_.chunk_size() + length <= file->size;
}

}  // namespace gfs::master
