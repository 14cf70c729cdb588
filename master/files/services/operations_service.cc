#include "master/files/services/operations_service.h"

#include <algorithm>

#include "base/log.h"
#include "base/units.h"
#include "bus/host_address.h"
#include "bus/listen_address.h"
#include "master/cluster/space/first_counts.h"

namespace gfs::master {

namespace {

constexpr std::size_t kExamples = 10;

bool is_among(const std::vector<ServerId>& servers, ServerId server) {
  return std::find(servers.begin(), servers.end(), server) != servers.end();
}

std::string_view name_of_mark(bus::ServerMark mark) {
  return mark == bus::ServerMark::drain ? "drain" : mark == bus::ServerMark::maint ? "maint" : "none";
}

}  // namespace

void OperationsService::serve(bus::Endpoint& endpoint) {
  endpoint_ = &endpoint;
  endpoint.serve<&OperationsService::mark_server>(*this);
  endpoint.serve<&OperationsService::forget_server>(*this);
  endpoint.serve<&OperationsService::finish_upgrade>(*this);
  endpoint.serve<&OperationsService::ask_stop>(*this);
  endpoint.serve<&OperationsService::set_repair>(*this);
  endpoint.serve<&OperationsService::list_repairs>(*this);
  endpoint.serve<&OperationsService::show_balance>(*this);
  endpoint.serve<&OperationsService::explain>(*this);
}

Task<bus::Done> OperationsService::mark_server(bus::MarkServer ask, bus::Caller caller) {
  if (ask.mark > bus::ServerMark::drain)
    co_await fail(Code::invalid_argument, "{} is no mark of a server", static_cast<int>(ask.mark));
  const bool maint = ask.mark == bus::ServerMark::maint;
  if (maint && (ask.for_ms == 0 || ask.for_ms > static_cast<std::uint64_t>(kMaintMax)))
    co_await fail(Code::invalid_argument, "maintenance for {} ms: up to 30 days are possible", ask.for_ms);
  if (maint && state_.directives().drains(ask.server))
    co_await fail(Code::conflict, "server {} is draining; run `server undrain` first", ask.server);
  if (!ask.successor.nil() && (ask.mark != bus::ServerMark::drain || ask.successor == ask.server))
    co_await fail(Code::invalid_argument, "server {} cannot take the chunks of {}", ask.successor, ask.server);
  // The end of maintenance depends on the clock, so the digest covers the duration that the operator asked for.
  const std::uint32_t digest =
      digest_of(MarkServerOp{ask.server, ask.mark, static_cast<WallMs>(ask.for_ms), ask.successor});
  MarkServerOp op{ask.server, ask.mark, maint ? journal_.now() + static_cast<WallMs>(ask.for_ms) : 0, ask.successor};
  (void)co_await journal_.commit(std::move(op), caller.request, digest, caller.index);
  std::string text{name_of_mark(ask.mark)};
  if (maint) text += fmt::format(" for {} s", ask.for_ms / 1000);
  if (!ask.successor.nil()) text += fmt::format(", its chunks go to server {}", ask.successor);
  log::info("server_marked", {{"server", ask.server}, {"mark", text}});
  decisions_.note(Decided::marked, {}, ask.server, std::move(text));
  co_return bus::Done{};
}

template <class Visit>
Task<> OperationsService::walk(Visit visit) {
  ChunkHandle at;
  for (bool more = true; more;) {
    std::size_t seen = 0;
    more = false;
    state_.chunks().walk(at, [&](ChunkHandle handle, const Chunk& chunk) {
      at = handle;
      visit(handle, chunk);
      more = ++seen == kPiece;
      return !more;
    });
    if (more) co_await endpoint_->executor().sleep(Duration::zero());
  }
}

Task<bus::Done> OperationsService::forget_server(bus::ForgetServer ask, bus::Caller caller) {
  if (!state_.servers().contains(ask.server)) {
    // This may be a repeat: then its record has the answer.
    ForgetServerOp op{ask.server};
    (void)co_await journal_.commit(std::move(op), caller.request, 0, caller.index);
    co_return bus::Done{};
  }
  auto gone = [&]() -> Result<> {
    const std::string_view state = servers_.state(ask.server, now());
    if (versions_->of_server(ask.server))
      return fail(Code::conflict, "server {} runs another version of gfs: upgrade it, or stop it first", ask.server);
    if (state == "lost" || state == "left" || state == "maint") return {};
    return fail(Code::conflict, "server {} is {}: stop it first, after `server drain` if its chunks are needed",
                ask.server, state);
  };
  co_await gone();
  std::uint64_t members = 0, sole = 0;
  auto count = [&](ChunkHandle handle, const Chunk& chunk) {
    // Any server can replace a member of an unwritten chunk.
    if (!chunk.configuration.has(ask.server) || chunk.configuration.unwritten) return;
    ++members;
    if (!may_be_besides(ask.server, handle, chunk)) ++sole;
  };
  co_await walk(count);
  if (sole > 0 && !ask.give_up) {
    co_await fail(Code::conflict,
                  "{} chunks have a replica on server {}, and {} of them have no other: bring it back, or discard "
                  "these with --give-up",
                  members, ask.server, sole);
  }
  co_await gone();  // it may have come back meanwhile
  ForgetServerOp op{ask.server};
  (void)co_await journal_.commit(std::move(op), caller.request, 0, caller.index);
  servers_.remove(ask.server);
  log::info("server_forgotten", {{"server", ask.server}, {"chunks", members}, {"lost", sole}});
  decisions_.note(Decided::marked, {}, ask.server,
                  fmt::format("forgotten: {} chunks continue without it, {} of them are lost", members, sole));
  co_return bus::Done{};
}

bool OperationsService::may_be_besides(ServerId server, ChunkHandle handle, const Chunk& chunk) const {
  return std::ranges::any_of(chunk.configuration.members, [&](ServerId member) {
    if (member == server || !state_.servers().contains(member)) return false;
    const Held* held = servers_.held(member, handle);
    if (chunk.configuration.joins(member) && (held == nullptr || held->version != chunk.configuration.version))
      return false;
    return servers_.replica(member, handle, false) != ServerTable::Replica::missing;
  });
}

std::size_t OperationsService::sound_besides(const std::vector<ServerId>& without, ChunkHandle handle,
                                             const Chunk& chunk) const {
  std::size_t sound = 0;
  for (ServerId member : chunk.configuration.members) {
    if (is_among(without, member) || !servers_.up(member, now())) continue;
    const Held* held = servers_.held(member, handle);
    if (chunk.configuration.joins(member) && (held == nullptr || held->version != chunk.configuration.version))
      continue;
    const ServerTable::Replica replica = servers_.replica(member, handle, chunk.configuration.unwritten);
    if (replica == ServerTable::Replica::ok) ++sound;
  }
  return sound;
}

Task<bus::Done> OperationsService::finish_upgrade(bus::FinishUpgrade, bus::Caller) {
  co_await versions_->check_all_equal();
  co_return bus::Done{};
}

Task<bus::AskStop::Reply> OperationsService::ask_stop(bus::AskStop ask, bus::Caller) {
  if (ask.servers.empty() || ask.servers.size() > kServersMax)
    co_await fail(Code::invalid_argument, "{} servers: from 1 to {} can be asked about", ask.servers.size(),
                  kServersMax);
  bool drains = false;
  for (ServerId server : ask.servers) {
    if (!state_.servers().contains(server)) co_await fail(Code::not_found, "server {} is not known", server);
    drains = drains || state_.directives().drains(server);
  }
  bus::AskStop::Reply reply;
  std::uint64_t draining = 0;
  std::size_t left = 0, takers = 0;  // live servers that would remain, and those of them that do not drain
  for (const auto& [id, known] : state_.servers()) {
    if (!servers_.up(id, now()) || is_among(ask.servers, id)) continue;
    ++left;
    takers += state_.directives().drains(id) ? 0 : 1;
  }
  auto look = [&](ChunkHandle handle, const Chunk& chunk) {
    const Configuration& configuration = chunk.configuration;
    const bool touched = std::ranges::any_of(ask.servers, [&](ServerId one) { return configuration.has(one); });
    if (!touched || configuration.unwritten) return;
    ++reply.chunks;
    // A chunk whose copy has joined needs no room, although the draining server has not left it yet.
    const auto stays = [&](ServerId one) { return !is_among(ask.servers, one) && servers_.up(one, now()); };
    const bool needs_copy = std::cmp_less(std::ranges::count_if(configuration.members, stays), chunk.goal);
    if (chunk.goal > takers) {
      ++reply.unplaceable;
    } else if (drains && needs_copy && repair_.planner().targets(handle, chunk, now()).with_room == 0) {
      ++reply.without_room;
    }
    if (drains) {
      draining += std::ranges::any_of(
          ask.servers, [&](ServerId one) { return state_.directives().drains(one) && configuration.has(one); });
    }
    const std::size_t sound = sound_besides(ask.servers, handle, chunk);
    const bool few = sound < placer_.minimum(chunk.inode, chunk.goal);
    if (sound == 0) ++reply.unreadable;
    if (sound > 0 && few) ++reply.unwritable;
    if (sound > 0 && !few && sound < chunk.goal) ++reply.fewer;
    if ((sound == 0 || few) && reply.some.size() < kExamples) reply.some.push_back(handle);
  };
  co_await walk(look);
  co_await complete_first_counts(&endpoint_->executor(), &census_, &outlook_);
  const RepairForecast forecast = outlook_.without({ask.servers.begin(), ask.servers.end()}, now());
  reply.needed_bytes = forecast.needed;
  reply.missing_bytes = forecast.missing;
  if (reply.unreadable > 0) {
    reply.why = fmt::format("{} chunks would be unreadable", reply.unreadable);
  } else if (reply.unwritable > 0) {
    reply.why = fmt::format("{} chunks could not be written to", reply.unwritable);
  } else if (draining > 0) {
    reply.why = fmt::format("{} chunks are still to leave the draining servers", draining);
    if (forecast.missing > 0)
      reply.why += fmt::format(", and the others lack {} for them", format_size(forecast.missing));
  } else if (left == 0) {
    reply.why = "no server would be left";
  } else if (check_masters_) {
    std::set<std::string> hosts;
    for (const auto& [id, known] : state_.servers()) {
      if (is_among(ask.servers, id) && !bus::only_local(known.control)) hosts.emplace(bus::host_of(known.control));
    }
    reply.why = check_masters_(hosts);
  }
  reply.ok = reply.why.empty();
  co_return reply;
}

Task<bus::Done> OperationsService::set_repair(bus::SetRepair ask, bus::Caller caller) {
  co_await check_repair({ask.paused, ask.per_server, ask.per_cluster, ask.balance});
  SetRepairOp op{ask.paused, ask.per_server, ask.per_cluster, ask.balance};
  (void)co_await journal_.commit(std::move(op), caller.request, 0, caller.index);
  const RepairRules& rules = state_.directives().repair();
  std::string text =
      fmt::format("paused {}, per server {}, per cluster {} bytes a second (-1: the default), balance {}",
                  rules.paused == 1, rules.per_server, rules.per_cluster, rules.balance == 0 ? "stopped" : "on");
  log::info("repair_limited", {{"rules", text}});
  decisions_.note(Decided::limited, {}, {}, std::move(text));
  co_return bus::Done{};
}

Task<bus::ListRepairs::Reply> OperationsService::list_repairs(bus::ListRepairs ask, bus::Caller) {
  co_await complete_first_counts(&endpoint_->executor(), &census_, &outlook_);
  const std::uint32_t limit = std::min(ask.limit, kRepairsMax);
  bus::ListRepairs::Reply reply = repair_.status(limit);
  lacking_.add_to(reply, limit, now());
  co_return reply;
}

Task<bus::ShowBalance::Reply> OperationsService::show_balance(bus::ShowBalance ask, bus::Caller) {
  co_return balance_.status(std::min(ask.limit, kFillsMax));
}

void OperationsService::describe_server(ServerId id, std::vector<std::string>& lines) const {
  const KnownServer& known = state_.servers().at(id);
  lines.push_back(fmt::format("{} in rack {}: {}", known.control, known.rack, servers_.state(id, now())));
  const Directive directive = state_.directives().find(id, state_.time_at(now()));
  if (directive.mark == bus::ServerMark::maint)
    lines.push_back(
        fmt::format("in maintenance for {} s more: its chunks are not repaired elsewhere, and it gets no new chunks",
                    (directive.until - state_.time_at(now())) / 1000));
  if (directive.mark == bus::ServerMark::drain)
    lines.push_back(directive.successor.nil()
                        ? std::string("it is draining: its chunks move to other servers")
                        : fmt::format("it is draining: its chunks move to server {}", directive.successor));
  const Server* server = servers_.find(id);
  if (servers_.has_other_version(id, now()))
    lines.push_back(fmt::format("it {}, and was last refused {} ms ago; it is in maintenance until the upgrade",
                                server->other_version->text(), to_ms(now() - server->other_version->seen)));
  if (server == nullptr || server->session.nil()) {
    lines.push_back("it has not registered since the master started");
    return;
  }
  lines.push_back(fmt::format("heard {} ms ago; {} chunks, {} bytes free", to_ms(now() - server->heard), server->chunks,
                              server->free));
  const SpaceAccount account = server->account();
  if (account.now.capacity > 0 && account.spare_now() < account.now.chunk)
    lines.push_back(fmt::format("repair and rebalancing leave its last {} to writers; purging would leave {} free",
                                format_size(account.now.reserve()), format_size(account.after_purging())));
  if (!server->reported && servers_.up(id, now())) lines.emplace_back("it has not reported all of its chunks yet");
  if (!server->unreachable.empty())
    lines.push_back("it sends heartbeats, but no other server can reach it: " + server->unreachable);
  if (const auto blocked = servers_.impaired().blocked().find(id); blocked != servers_.impaired().blocked().end())
    lines.push_back("it " + blocked->second.what);
  if (server->seen_dead) lines.push_back("no process listens at its address");
  if (server->believed_dead) lines.push_back("the other members consider it dead");
  if (const std::string why = servers_.impaired().why(id, now()); !why.empty())
    lines.push_back("it is impaired: " + why + "; chunks with enough other replicas are written without it");
  if (server->disks_stalled) lines.push_back("its disks do not answer");
  if (std::string slow = servers_.paces().why(id, now()); !slow.empty()) lines.push_back(std::move(slow));
  const std::map<ServerId, std::int64_t> clocks = servers_.strange_clocks(now());
  if (auto clock = clocks.find(id); clock != clocks.end())
    lines.push_back(fmt::format("its clock is {} {} most others'",
                                format_duration(std::chrono::milliseconds(std::abs(clock->second))),
                                clock->second > 0 ? "ahead of" : "behind"));
  if (server->unsteady(now()))
    lines.push_back(fmt::format("it was lost and came back {} times lately: other servers are preferred for a while",
                                server->returns.size()));
  if (server->flaps(now()))
    lines.push_back(
        fmt::format("it is flapping: within an hour it was lost and came back {} times, and {} sessions broke off",
                    server->returns.size(), server->breaks.size()));
}

Task<bus::Explain::Reply> OperationsService::explain(bus::Explain ask, bus::Caller) {
  bus::Explain::Reply reply;
  reply.now_ms = wall();
  if (ask.handle.value != 0) {
    if (!state_.chunks().has(ask.handle)) co_await fail(Code::not_found, "chunk {} does not exist", ask.handle);
    reply.now = repair_.describe(ask.handle);
    if (std::string why = lacking_.why(ask.handle, now()); !why.empty())
      reply.now.push_back("it lacks a replica: " + why);
  } else if (!ask.server.nil()) {
    if (!state_.servers().contains(ask.server)) co_await fail(Code::not_found, "server {} is not known", ask.server);
    describe_server(ask.server, reply.now);
  }
  const std::size_t limit = std::min(ask.limit, kDecisionsMax);
  decisions_.visit([&](const DecisionRecord& reason) {
    if (reply.decisions.size() >= limit) return false;
    const bool wanted = ask.handle.value != 0 ? reason.chunk == ask.handle
                        : !ask.server.nil()   ? reason.server == ask.server
                                              : reason.what != Decided::placed;
    if (wanted) {
      reply.decisions.push_back(
          {reason.time, std::string(name_of(reason.what)), reason.chunk, reason.server, reason.text});
    }
    return true;
  });
  co_return reply;
}

}  // namespace gfs::master
