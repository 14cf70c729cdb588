#include "master/cluster/layout/reconfigurer.h"

#include <algorithm>

#include "base/check.h"
#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"

namespace gfs::master {

namespace {

std::string listed(const std::vector<ServerId>& servers) {
  std::string text;
  for (ServerId server : servers) text += fmt::format("{}{}", text.empty() ? "" : " ", server);
  return text;
}

}  // namespace

Task<bool> Reconfigurer::change(ChunkHandle handle, Chunk chunk, Situation situation, Request request) {
  const Configuration& configuration = chunk.configuration;
  co_await restores_.check_current(handle, chunk);
  co_await check_log(handle, configuration.version);
  situation.learners = placer_.learners(situation);
  Result<std::optional<NextConfiguration>> next = plan_configuration(situation);
  // A restored chunk is readable only once it has been active, which a directory's minimum must not prevent.
  // ChunkActivator freezes a version that has too few members.
  if (!next && next.error().code == Code::not_enough_servers && restores_.is_restoring(handle, chunk)) {
    situation.minimum = std::min(situation.minimum, placer_.minimum(bus::Policy(), chunk.goal));
    next = plan_configuration(situation);
  }
  if (!next) {
    Error error = std::move(next.error());
    error.message = fmt::format("chunk {} version {}: {}", handle, configuration.version, error.message);
    co_await fail(std::move(error));
  }
  if (!next->has_value()) co_return false;
  // A learner must be tried even if it failed before it was dropped. It may have been full only for a moment.
  for (const ServerId learner : situation.learners) {
    if (!configuration.has(learner)) health_.forget_failures(handle, learner);
  }
  std::vector<ServerId> over = co_await fence_lone(handle, chunk, **next);
  co_await log_next(handle, std::move(chunk), *std::move(*next), std::move(over), std::move(request));
  co_return true;
}

Task<> Reconfigurer::renew(ChunkHandle handle, Chunk chunk) {
  Situation renewed = health_.situation(handle, chunk);
  renewed.renew = true;
  (void)co_await change(handle, std::move(chunk), std::move(renewed));
}

Task<> Reconfigurer::restore(ChunkHandle handle) {
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  if (!chunk || !restores_.is_old(handle, *chunk)) co_return;
  const RestorePlanner::Finding found = restores_.find(handle, *chunk, now());
  if (found.what == RestorePlanner::Finding::What::wait) co_await restores_.check_current(handle, *chunk);
  RestoreChunkOp op = restores_.settle(handle, *chunk, found, now());
  if (found.what == RestorePlanner::Finding::What::restore) {
    PROBE("the holders of a chunk's newest version became its members");
    log::info("chunk_restored", {{"chunk", handle},
                                 {"version", op.version},
                                 {"table", op.from},
                                 {"held", op.held},
                                 {"members", listed(op.members)}});
  }
  Result<Decision> settled = co_await journal_.commit(std::move(op)).outcome();
  // A conflict: another task was faster.
  if (!settled && settled.error().code != Code::conflict) co_await fail(std::move(settled));
}

Result<> Reconfigurer::check_log(ChunkHandle handle, Version version) const {
  for (const auto& [id, server] : servers_.all()) {
    const Held* held = servers_.held(id, handle);
    if (held == nullptr || held->version <= version) continue;
    log::write_limited(log::Level::error, "log_behind_a_server",
                       {{"chunk", handle}, {"version", version}, {"server", id}, {"holds", held->version}});
    return fail(Code::refused, "chunk {} version {}: server {} holds version {}: the master's log is out of date",
                handle, version, id, held->version);
  }
  return {};
}

Task<std::vector<ServerId>> Reconfigurer::fence_lone(ChunkHandle handle, Chunk chunk, NextConfiguration next) {
  const Configuration& before = chunk.configuration;
  std::vector<ServerId> over;
  if (before.unwritten) co_return over;
  for (ServerId lone : before.lone) {
    const bool stays = std::ranges::find(next.members, lone) != next.members.end();  // it will promise
    const bool counts = std::ranges::find(next.joining, lone) == next.joining.end();
    if (stays && counts) continue;
    const bool ended = orders_.session_left(lone) == Duration{} || co_await end_lone(handle, before.version, lone);
    if (stays) continue;
    if (!ended) {
      PROBE("a lone acknowledger's lease is waited out");
      co_await fail(Code::unavailable,
                    "chunk {} version {}: server {}, a primary of it, may still acknowledge alone for {} ms", handle,
                    before.version, lone, to_ms(orders_.session_left(lone)));
    }
    over.push_back(lone);
  }
  co_return over;
}

Task<bool> Reconfigurer::end_lone(ChunkHandle handle, Version version, ServerId lone) {
  if (!servers_.up(lone, now())) co_return false;
  active_.forget(handle);  // it may end the version although its answer is lost
  const Result<> ended = co_await orders_.release(lone, handle, version, true).outcome();
  if (ended) PROBE("a lone acknowledger that has to go was ordered to end");
  co_return ended.has_value();
}

Task<> Reconfigurer::log_next(ChunkHandle handle, Chunk chunk, NextConfiguration next, std::vector<ServerId> over,
                              Request request) {
  const Version from = chunk.configuration.version;
  CHECK(std::ranges::count(next.members, next.primary) == 1, "the primary is a member");
  CHECK(chunk.configuration.unwritten || std::ranges::count(next.joining, next.primary) == 0,
        "members are dropped only while one that holds the chunk stays");
  active_.forget_up_to(handle, from);
  const Inode* inode = state_.names().inode(chunk.inode);
  ReconfigureOp op{handle,
                   from,
                   next.members,
                   next.primary,
                   next.joining,
                   next.salvage,
                   inode != nullptr ? inode->ack : chunk.configuration.ack,
                   std::move(over)};
  log::info("chunk_reconfigured", {{"chunk", handle},
                                   {"version", from.next()},
                                   {"members", op.members.size()},
                                   {"joining", op.joining.size()},
                                   {"primary", op.primary},
                                   {"why", next.why}});
  if (op.salvage) log::warn("chunk_salvaged", {{"chunk", handle}, {"version", from.next()}, {"why", next.why}});
  if (MUTANT("tell_before_log")) {
    Chunk early = chunk;
    early.configuration = {
        from.next(), op.members, op.primary, chunk.configuration.unwritten, op.joining, op.salvage, op.ack, {}, {}, {}};
    group_.spawn(orders_.configure(handle, std::move(early), false));
  }
  Result<Decision> done =
      co_await journal_.commit(std::move(op), request.id, request.digest, std::move(request.index)).outcome();
  // A conflict: another task was faster, and the caller looks again.
  if (!done && done.error().code != Code::conflict) co_await fail(std::move(done));
  for (ServerId server : next.dropped) reports_.forget(handle, server);
  if (done) note_decisions(handle, chunk.configuration, next);
}

void Reconfigurer::note_decisions(ChunkHandle handle, const Configuration& before, const NextConfiguration& next) {
  for (ServerId server : next.dropped) {
    const bool drains = state_.directives().drains(server);
    std::string_view surplus =
        drains ? "it is draining, and there are enough other replicas" : "there are more than enough";
    decisions_.note(Decided::dropped, handle, server, next.why.empty() ? std::string(surplus) : next.why);
  }
  for (ServerId server : next.joining) {
    if (before.joins(server)) continue;
    if (on_joined) on_joined(server, handle);
    decisions_.note(Decided::joined, handle, server, fmt::format("as a learner, in version {}", before.version.next()));
  }
}

}  // namespace gfs::master
