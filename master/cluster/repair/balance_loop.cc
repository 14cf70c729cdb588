#include "master/cluster/repair/balance_loop.h"

#include "base/log.h"
#include "base/probe.h"
#include "base/runtime/chores.h"

namespace gfs::master {

namespace {

constexpr int kRounds = 30;  // the source may have to hand over the primaryship first
constexpr Duration kNextRound = 2s;

}  // namespace

BalanceLoop::BalanceLoop(const MasterState& state, const ServerTable& servers, Layout& layout, CopyOrders& copies,
                         const RepairPlanner& repair, DecisionLog& decisions, bus::Endpoint& endpoint,
                         BalancePlanner::Settings settings)
    : state_(state),
      servers_(servers),
      layout_(layout),
      copies_(copies),
      repair_(repair),
      decisions_(decisions),
      endpoint_(endpoint),
      settings_(settings),
      planner_(state, servers, settings, [this](ChunkHandle handle, const Chunk& chunk) {
        const auto sound = [&](ServerId member) {
          return servers_.replica(member, handle, false) == ServerTable::Replica::ok;
        };
        return !repair_.examine(handle, chunk, now()) && layout_.reconfigurer.is_settled(handle, chunk) &&
               std::ranges::all_of(chunk.configuration.members, sound);
      }) {}

Task<> BalanceLoop::run() {
  while (true) {
    co_await sleep_for_chore(endpoint_.executor(), kTick);
    start(planner_.plan(now(), state_.time_at(now()), why_not().empty()));
  }
}

void BalanceLoop::start(const std::vector<BalancePlanner::Move>& moves) {
  for (const BalancePlanner::Move& move : moves) {
    group_.spawn(this->move(move), [this, move](Result<std::uint64_t> result) {
      planner_.done(move, ended(result), now());
      if (!result && result.error().code == Code::overloaded) return;  // it was not tried
      ++(result ? moved_ : failed_);
      if (result) {
        decisions_.note(Decided::moved, move.handle, move.to, fmt::format("from server {}: {}", move.from, move.why));
        if (on_moved_) on_moved_(move);
        if (why_not().empty()) start(planner_.refill(now()));
        return;
      }
      decisions_.note(Decided::failed, move.handle, move.to, "to be moved: " + result.error().text());
      log::write_limited(log::Level::warn, "chunk_not_moved", {{"chunk", move.handle}, {"why", result.error().text()}});
    });
  }
}

BalancePlanner::Ended BalanceLoop::ended(const Result<std::uint64_t>& result) {
  if (result) return BalancePlanner::Ended::moved;
  return result.error().code == Code::overloaded ? BalancePlanner::Ended::not_tried : BalancePlanner::Ended::failed;
}

Result<> BalanceLoop::still_wanted(const BalancePlanner::Move& move) const {
  const std::optional<Chunk> chunk = state_.chunks().find(move.handle);
  if (!chunk) return fail(Code::not_found, "chunk {} no longer exists", move.handle);
  const std::string held_back = why_not();
  if (!held_back.empty()) return fail(Code::cancelled, "{}", held_back);
  const bool in_place = chunk->configuration.has(move.from) && !chunk->configuration.has(move.to);
  const bool takes = servers_.up(move.to, now()) && !servers_.avoided(move.to, now()) &&
                     !state_.directives().spared(move.to, state_.time_at(now()));
  if (in_place && takes && !repair_.examine(move.handle, *chunk, now())) return {};
  return fail(Code::cancelled, "the chunk or the target has changed since the copy began");
}

std::string BalanceLoop::why_not() const {
  const RepairRules& rules = state_.directives().repair();
  if (rules.balance == 0) return "an operator stopped it";
  if (rules.paused == 1) return "an operator paused repair";
  if (repair_.clock().mass()) return repair_.clock().mass()->why;
  if (servers_.any_other_version(now())) return "a server runs another version of gfs";
  if (repair_.copies()) return "chunks are repaired first";
  return {};
}

Task<std::uint64_t> BalanceLoop::copy(BalancePlanner::Move move) {
  while (true) {
    const std::optional<Chunk> chunk = state_.chunks().find(move.handle);
    if (!chunk || !still_wanted(move)) co_return fail(Code::overloaded, "the move was outdated before its turn");
    if (!servers_.has_room_for(move.to, {.handle = move.handle, .bytes = move.length}, now()))
      co_return fail(Code::overloaded, "server {} needs its remaining space for writers", move.to);
    const Result<ServerId> source = copies_.source_for(move.handle, *chunk, move.to);
    if (!source && source.error().code == Code::overloaded && copying_ > 0) {
      co_await copy_ended_.wait();
      continue;
    }
    const ServerId from = co_await source;
    ++copying_;
    Result<std::uint64_t> bytes = co_await copies_.copy(move.handle, from, move.to).outcome();
    --copying_;
    copy_ended_.tell();
    co_return std::move(bytes);
  }
}

Task<std::uint64_t> BalanceLoop::move(BalancePlanner::Move move) {
  const std::uint64_t bytes = co_await copy(move);
  const Instant copied = now();
  co_await still_wanted(move);  // the copy may have taken minutes
  const auto leaving = layout_.health.mark_leaving(move.handle, move.from);
  co_await layout_.activator.add_member(move.handle, move.to);
  for (int round = 0; round < kRounds; ++round) {
    if (round > 0) co_await endpoint_.executor().sleep(kNextRound);
    co_await layout_.activator.settle(move.handle);
    const std::optional<Chunk> after = state_.chunks().find(move.handle);
    if (!after || !after->configuration.has(move.to)) break;
    if (!after->configuration.has(move.from)) {
      PROBE("a replica was moved");
      planner_.note_switch(now() - copied);
      co_return bytes;
    }
  }
  co_return fail(Code::unavailable, "server {} has not taken the place of server {}", move.to, move.from);
}

bus::ShowBalance::Reply BalanceLoop::status(std::size_t limit) const {
  bus::ShowBalance::Reply reply;
  reply.stopped = state_.directives().repair().balance == 0;
  reply.waits = why_not();
  reply.filling = planner_.filling();
  reply.mean = planner_.mean();
  reply.threshold = settings_.threshold;
  reply.moved = moved_;
  reply.failed = failed_;
  for (const auto& [id, fill] : planner_.fills()) {
    if (reply.servers.size() >= limit) break;
    auto known = state_.servers().find(id);  // forgotten since?
    if (known != state_.servers().end()) reply.servers.push_back({id, known->second.rack, fill.share, fill.takes});
  }
  for (const auto& [handle, move] : planner_.under_way()) reply.moves.push_back({handle, move.from, move.to, move.why});
  return reply;
}

}  // namespace gfs::master
