#include "master/cluster/layout/member_failures.h"

#include <algorithm>
#include <set>

#include "base/log.h"
#include "base/probe.h"
#include "bus/messages/cluster/chunk_replicas.h"
#include "master/cluster/servers/chunk_lengths.h"

namespace gfs::master {

namespace {

constexpr std::size_t kTextMax = 256;

// The member that leads next when the reporter should not: one that has no part in the dispute, else the reported one.
ServerId next_primary(const Situation& situation, ServerId reporter, ServerId reported) {
  for (const MemberStatus& one : situation.members) {
    const bool fit = one.counts && one.up && one.standing == Standing::sound;
    if (fit && one.server != reporter && one.server != reported) return one.server;
  }
  return reported;
}

// Between two members, either one can be at fault.
bool has_third_member(const Chunk& chunk) { return chunk.configuration.members.size() > 2; }

bool names(const Reason& reason, ServerId server) { return reason.server.find(server.text()) != std::string::npos; }

// The member reported an error of its own: another try is useless.
bool is_final(const Reason& reason) {
  const Code code = reason.code;
  return code == Code::no_space || code == Code::read_only || code == Code::io_error || code == Code::corrupt;
}

// Such a copy has been retried for seconds, and the next one may queue for so long that this failure is forgotten.
// If several members have stalled, the fault is more likely that of their source.
bool is_one_stalled_copy(const Error& error) {
  return error.why.size() == 1 && error.why[0].cause == Cause::source_stalled;
}

using Failure = MemberHealth::Failure;

Failure failure_of(const Reason& reason, const Error& error) {
  if (reason.code == Code::no_space) return Failure::no_space;
  return is_final(reason) || is_one_stalled_copy(error) ? Failure::final : Failure::passing;
}

}  // namespace

Task<bool> MemberFailures::reported_by_primary(bus::AccuseMember report) {
  // Only the primary of the present configuration has a say.
  auto current = [this, &report] {
    const std::optional<Chunk> chunk = state_.chunks().find(report.handle);
    const Server* reporter = servers_.find(report.server);
    return chunk && chunk->configuration.version == report.version && chunk->configuration.primary == report.server &&
           chunk->configuration.has(report.accused) && reporter != nullptr && reporter->session == report.session;
  };
  if (!current()) co_return false;
  const bool by_itself = report.confessed || report.accused == report.server;
  bool heard = !servers_.overdue(report.accused, now());
  if (heard && !by_itself) {
    if (on_failed_path) on_failed_path(report.server, report.accused);
    ServerProbe::Answer answer = co_await probe_.look(report.accused);
    // One lost message should not cost a replica.
    if (answer == ServerProbe::Answer::silent) answer = co_await probe_.look(report.accused);
    heard = is_heard(report.accused, report.server, answer);
    if (!current()) co_return false;
  }
  const Chunk chunk = *state_.chunks().find(report.handle);
  const bool in_doubt = by_itself && static_cast<Code>(report.code) == Code::suspect;
  const bool no_space = by_itself && static_cast<Code>(report.code) == Code::no_space;
  if (no_space) servers_.note_no_space(report.accused, now());
  if (in_doubt) servers_.note_in_doubt(report.accused, report.handle);
  Situation situation = health_.situation(report.handle, chunk);
  if (no_space) situation.reserved = too_full_to_take_over(report.handle, chunk);
  if (no_space && !can_go_on_without(report.accused, chunk, situation)) {
    PROBE("a member without room stayed, as no other has more");
    co_await fail(Code::unavailable, "chunk {}: server {} is full, and too few others have free space", report.handle,
                  report.accused);
  }
  MemberStatus& member = *std::ranges::find(situation.members, report.accused, &MemberStatus::server);
  FailureReports::Action action = FailureReports::Action::remove;
  if (in_doubt) {
    situation.renew = true;  // the member stays, and the next version resyncs it
  } else {
    action = reports_.weigh(
        {report.handle, report.version, report.server, report.accused, by_itself || !member.counts, heard}, now());
  }
  log::warn("member_reported", {{"chunk", report.handle},
                                {"version", report.version},
                                {"by", report.server},
                                {"member", report.accused},
                                {"by_itself", by_itself},
                                {"heard", heard},
                                {"removed", action == FailureReports::Action::remove && !in_doubt},
                                {"why", report.reason.substr(0, kTextMax)}});
  if (action == FailureReports::Action::move_primary) {
    PROBE("a failure report moves the primaryship");
    situation.wanted_primary = next_primary(situation, report.server, report.accused);
    situation.unwanted_primary = report.server;
  } else if (!in_doubt) {
    PROBE("a failure report removes a member");
    if (heard && !by_itself && member.counts && has_third_member(chunk))
      servers_.impaired().note_dropped(report.accused, now());
    if (member.standing != Standing::away && member.standing != Standing::missing) member.standing = Standing::failing;
    member.why = fmt::format("reported by server {}: {}", report.server, report.reason.substr(0, kTextMax));
    // No task that activates the chunk meanwhile may take it as a member again.
    if (by_itself) health_.note_failure(report.accused, report.handle, no_space ? Failure::no_space : Failure::final);
  }
  Result<bool> changed = co_await reconfigurer_.change(report.handle, chunk, std::move(situation)).outcome();
  // If it has to stay because others are missing, it may try again.
  if (by_itself) health_.forget_failures(report.handle, report.accused);
  if (!changed) co_await fail(Code::unavailable, "{}", changed.error().message);
  co_return true;
}

bool MemberFailures::is_heard(ServerId member, ServerId primary, ServerProbe::Answer answer) const {
  if (answer == ServerProbe::Answer::alive) return true;
  const Server *reported = servers_.find(member), *reporter = servers_.find(primary);
  return reported != nullptr && reporter != nullptr && reported->apart && !reporter->apart &&
         !servers_.overdue(member, now());
}

// A server that has room only for the copy would refuse the repeated write too, and be left with a stale replica.
std::vector<ServerId> MemberFailures::too_full_to_take_over(ChunkHandle handle, const Chunk& chunk) const {
  if (chunk.configuration.unwritten) return {};
  const std::uint64_t length = size_of_copy(state_, servers_, handle, chunk);
  const std::uint64_t needed = std::max(state_.chunk_size(), ChunkPlacer::room_to_take_over(length));
  std::vector<ServerId> full;
  for (const auto& [id, server] : servers_.all()) {
    const FreeSpace& space = server.space.space();
    if (!chunk.configuration.has(id) && space.capacity > 0 && space.free < needed) full.push_back(id);
  }
  return full;
}

bool MemberFailures::can_go_on_without(ServerId full, const Chunk& chunk, const Situation& situation) const {
  std::size_t others = 0;
  for (const auto& [id, server] : servers_.all()) {
    if (id == full || !servers_.up(id, now()) || std::ranges::count(situation.reserved, id) > 0) continue;
    others += !chunk.configuration.has(id) || server.space.takes_writes();
  }
  return others >= situation.minimum;
}

Task<> MemberFailures::reported_by_client(ServerId server, ChunkHandle handle, Version failed) {
  const auto concerns = [&](const std::optional<Chunk>& chunk) { return chunk && chunk->configuration.has(server); };
  if (server.nil() || !concerns(state_.chunks().find(handle))) co_return;
  co_await probe_.look_unless_overdue(server);
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  if (!concerns(chunk) || chunk->configuration.primary != server || chunk->configuration.version != failed) co_return;
  Situation moved = health_.situation(handle, *chunk);
  moved.wanted_primary = next_primary(moved, server, server);
  moved.unwanted_primary = server;
  if (moved.wanted_primary == server) co_return;
  // A simple client also reports a primary whose bytes are merely late, and each new version makes it send more.
  if (health_.is_busy(handle) && moved_.contains(handle, now())) co_return;
  moved_.note(handle, now());
  PROBE("a client that cannot use a primary gets another one");
  (void)co_await reconfigurer_.change(handle, *chunk, std::move(moved)).outcome();
}

Task<> MemberFailures::order_failed(ChunkHandle handle, Chunk chunk, Error error) {
  const Configuration& configuration = chunk.configuration;
  log::write_limited(log::Level::warn, "configure_failed",
                     {{"chunk", handle},
                      {"version", configuration.version},
                      {"primary", configuration.primary},
                      {"why", error.text()}});
  std::vector<ServerId> failed;
  std::set<ServerId> finals;
  switch (error.code) {
    case Code::conflict:
      co_await fail(std::move(error));
      break;
    case Code::suspect:  // the primary asked all members
      for (ServerId server : configuration.members) {
        if (health_.counts(server, handle, configuration)) servers_.note_in_doubt(server, handle);
      }
      co_return;
    case Code::refused:  // the members contradict each other. Where all are damaged, none is dropped
      for (const ServerId server : configuration.members) {
        const Server* present = servers_.find(server);
        if (present == nullptr || !health_.counts(server, handle, configuration)) continue;
        servers_.damage({.server = server, .session = present->session, .handle = handle});
      }
      break;
    case Code::not_found:
      servers_.note_missing(configuration.primary, handle);
      health_.note_failure(configuration.primary, handle, Failure::passing);
      break;
    case Code::no_space:
      health_.note_failure(configuration.primary, handle, Failure::no_space);
      co_return;
    case Code::read_only:
    case Code::io_error:
    case Code::corrupt:
      health_.note_failure(configuration.primary, handle, Failure::final);
      co_return;
    case Code::replica_failed:
      for (ServerId server : configuration.members) {
        for (const Reason& reason : error.why) {
          if (!names(reason, server)) continue;
          if (is_final(reason)) finals.insert(server);
          health_.note_failure(server, handle, failure_of(reason, error));
          failed.push_back(server);
          if (on_failed_path && !is_final(reason)) on_failed_path(configuration.primary, server);
        }
      }
      break;
    case Code::overloaded:  // the master itself: too many calls
    case Code::unavailable:
      break;
    case Code::unreachable:  // an old route: heartbeats show whether the server lives. Or the server is gone
      failed.push_back(configuration.primary);
      break;
    default:
      health_.note_failure(configuration.primary, handle, Failure::passing);
      failed.push_back(configuration.primary);
      break;
  }
  bool learned = false;
  for (ServerId server : failed) {
    const ServerProbe::Answer answer = co_await probe_.look(server);
    learned = learned || answer == ServerProbe::Answer::refused;
    if (!health_.keeps_failing(server, handle)) continue;
    learned = true;
    if (server == configuration.primary || finals.contains(server)) continue;
    const bool heard = is_heard(server, configuration.primary, answer);
    co_await blame(server, handle, chunk, heard);
  }
  if (learned) co_return;
  Error unavailable{Code::unavailable,
                    fmt::format("chunk {} version {}: its primary, server {}, could not make it active: {}", handle,
                                configuration.version, configuration.primary, error.message),
                    std::move(error.why)};
  co_await fail(std::move(unavailable));
}

Task<> MemberFailures::blame(ServerId member, ChunkHandle handle, Chunk chunk, bool heard) {
  const ServerId primary = chunk.configuration.primary;
  const bool counts = health_.counts(member, handle, chunk.configuration);
  if (reports_.weigh({handle, chunk.configuration.version, primary, member, !counts, heard}, now()) ==
      FailureReports::Action::remove) {
    if (heard && counts && has_third_member(chunk)) servers_.impaired().note_dropped(member, now());
    co_return;
  }
  PROBE("a primary that cannot reach a member is replaced");
  health_.forget_failures(handle, member);
  Situation moved = health_.situation(handle, chunk);
  moved.wanted_primary = next_primary(moved, primary, member);
  moved.unwanted_primary = primary;
  (void)co_await reconfigurer_.change(handle, std::move(chunk), std::move(moved));
}

}  // namespace gfs::master
