#include "chunkserver/heartbeat/heartbeat_loop.h"

#include <algorithm>

#include "base/log.h"
#include "base/probe.h"
#include "base/scope_exit.h"
#include "bus/host_address.h"
#include "bus/messages/client/master.h"

namespace gfs::chunkserver {

namespace {

constexpr Duration kRetryMax = 2s;
constexpr int kLateBeatsMax = 2;
constexpr std::size_t kDamagesMax = 4096;
constexpr std::size_t kReasonMax = 256;

}  // namespace

HeartbeatLoop::HeartbeatLoop(bus::Endpoint& endpoint, Disk& disk, DiskSet& disks, Session& session,
                             MasterMemory& memory, Identity identity, Settings settings)
    : endpoint_(endpoint),
      disk_(disk),
      disks_(disks),
      session_(session),
      memory_(memory),
      identity_(identity),
      settings_(std::move(settings)) {}

template <class T>
Task<T> HeartbeatLoop::unless_taken_over(Task<T> task) {
  Promise<T> promise;
  Future<T> future = promise.future();
  TaskGroup group;
  const ScopeExit disarm([this] { interrupt_ = {}; });
  interrupt_ = [&promise] { promise.set(fail(Code::cancelled, "another master leads")); };
  group.spawn(std::move(task), [&promise](Result<T> result) { promise.set(std::move(result)); });
  co_return co_await std::move(future);
}

template <class M>
Task<typename M::Reply> HeartbeatLoop::call(M ask) {
  const Instant sent = endpoint_.executor().now();
  const bus::CallOptions options{call_time_.get()};
  Result<typename M::Reply> reply = co_await endpoint_.call(master(), std::move(ask), options).outcome();
  if (reply) call_time_.answered(endpoint_.executor().now() - sent);
  // A page of the report costs the master as little as a heartbeat.
  if (reply && std::is_same_v<M, bus::ReportChunks>) beat_time_.answered(endpoint_.executor().now() - sent);
  if (!reply && reply.error().code == Code::deadline) call_time_.expired();
  co_return std::move(reply);
}

Task<> HeartbeatLoop::run() {
  Duration wait = 100ms;
  while (true) {
    Result<> joined;
    if (!taken_over_) joined = co_await join().outcome();
    if (!joined && !taken_over_) {
      accepted_ = false;
      const Error& error = joined.error();
      if (error.code == Code::wrong_cluster && !ever_registered_) co_await std::move(joined);
      if (error.code == Code::not_leader && !error.why.empty() && error.why.front().server != settings_.masters[at_]) {
        turn_to(error.why.front().server);
        continue;
      }
      const bool serious = error.code == Code::refused || error.code == Code::invalid_argument ||
                           error.code == Code::in_use || error.cause == Cause::other_protocol;
      log::write_limited(serious ? log::Level::error : log::Level::warn, "not_registered",
                         {{"master", settings_.masters[at_]}, {"reason", error.text()}});
      move_on();
      (void)co_await unless_taken_over(pause(endpoint_.random().jitter(wait))).outcome();
      wait = std::min(wait * 2, kRetryMax);
      continue;
    }
    wait = 100ms;
    taken_over_ = false;
    while (co_await beat()) {
    }
    if (!taken_over_) registered_ = accepted_ = false;
  }
}

template <class Reply>
Task<> HeartbeatLoop::follow(Reply reply) {
  const bus::LogPosition said{reply.epoch, reply.term, reply.index, reply.check};
  co_await memory_.check(identity_.server, said);
  if (said.epoch > memory_.seen().epoch && on_new_epoch) on_new_epoch();
  // A restored master's time may be behind what this server has seen.
  co_await memory_.note(identity_.cluster, said, std::max(reply.now_ms, master_now()));
}

Task<bus::AskLogSeen::Reply> HeartbeatLoop::log_seen(bus::AskLogSeen ask, bus::Caller caller) {
  bus::AskLogSeen::Reply reply{identity_.server, memory_.seen(), {}};
  if (!accepted_) {
    if (!ask.address.empty()) learn({ask.address});
    co_return reply;
  }
  const bus::Peer leader = master();
  bus::Hello hello{"gfs-chunkserver " GFS_VERSION};
  bus::CallOptions options;
  options.deadline = std::clamp<Duration>((caller.deadline - endpoint_.executor().now()) / 2, 1ms, beat_time_.get());
  Result<bus::Hello::Reply> said = co_await endpoint_.call(leader, std::move(hello), options).outcome();
  if (said && said->cluster == identity_.cluster) {
    reply.master = leader.address;
  } else if (!ask.address.empty()) {
    learn({ask.address});  // tried when the next heartbeat fails
  }
  co_return reply;
}

Result<> HeartbeatLoop::check_order(const bus::Peer& from) const {
  if (accepted_ && from == master()) return {};
  return fail(Code::unavailable, "server {} obeys only the master that it is registered with", identity_.server);
}

Task<> HeartbeatLoop::join() {
  co_await say_hello();
  co_await register_here();
  report_due_ = false;  // from here on a new leader asks for another one
  co_await report_chunks();
  registered_ = true;
  ever_registered_ = true;
  log::info("registered",
            {{"master", settings_.masters[at_]}, {"server", identity_.server}, {"chunks", disks_.count()}});
  if (on_registered) on_registered();
}

Task<> HeartbeatLoop::say_hello() {
  bus::Hello hello;
  hello.program = "gfs-chunkserver " GFS_VERSION;
  Result<bus::Hello::Reply> reply = co_await call(std::move(hello)).outcome();
  if (!reply && reply.error().code == Code::wrong_cluster) {
    co_await fail(Code::wrong_cluster, "this directory belongs to cluster {}: {} says: {}", identity_.cluster,
                  settings_.masters[at_], reply.error().message);
  }
  bus::Hello::Reply said = co_await std::move(reply);
  if (said.cluster.nil()) co_await fail(Code::malformed, "the master at {} names no cluster", settings_.masters[at_]);
  if (!identity_.cluster.nil() && said.cluster != identity_.cluster) {
    co_await fail(Code::wrong_cluster, "this directory belongs to cluster {}, the master at {} to cluster {}",
                  identity_.cluster, settings_.masters[at_], said.cluster);
  }
  endpoint_.set_cluster(said.cluster);
  learn(said.masters);
  master_host_ = std::move(said.host);
  note_ends();
}

void HeartbeatLoop::note_ends() {
  bus::Bus::Ends ends = endpoint_.bus().ends(settings_.masters[at_]);
  if (!ends.here.empty()) ends_ = std::move(ends);
}

std::string HeartbeatLoop::host() const {
  // On the master's machine others reach this server where they reach the master.
  return bus::is_loopback(ends_.here) && !master_host_.empty() ? master_host_ : ends_.here;
}

bus::RegisterServer HeartbeatLoop::registration() const {
  const DiskSet::Totals totals = disks_.totals();
  bus::RegisterServer ask;
  ask.server = identity_.server;
  ask.session = session_.id();
  const std::string at = host();
  ask.control = bus::advertised(settings_.control, at);
  ask.data = bus::advertised(settings_.data, at);
  ask.here = ends_.here;
  ask.there = ends_.there;
  ask.rack = settings_.rack;
  ask.name = settings_.name;
  ask.capacity = totals.capacity;
  ask.free = totals.free;
  ask.used = totals.used;
  ask.chunks = disks_.count();
  ask.seen = memory_.seen();
  ask.progress = disks_.progress();
  return ask;
}

Task<> HeartbeatLoop::register_here() {
  co_await disks_.measure_space();
  told_ = host();
  bus::RegisterServer ask = registration();
  std::vector<bus::DiskProgress> asked = ask.progress;
  const Instant sent = endpoint_.executor().now();
  Result<bus::RegisterServer::Reply> answered = co_await call(std::move(ask)).outcome();
  // A late registration of an earlier process may have ended this session. The master accepts only a new one then.
  if (!answered && answered.error().code == Code::refused) session_.begin_anew(SessionId::random(endpoint_.random()));
  bus::RegisterServer::Reply reply = co_await std::move(answered);
  if (reply.cluster != endpoint_.cluster()) {
    co_await fail(Code::wrong_cluster, "the master at {} registered this server in cluster {}, not {}",
                  settings_.masters[at_], reply.cluster, endpoint_.cluster());
  }
  if (identity_.cluster.nil()) {
    Identity known = identity_;
    known.cluster = reply.cluster;
    co_await disks_.join(known.cluster);
    co_await save_identity(disk_, known);
    identity_ = known;
  }
  co_await follow(reply);
  if (!reply.restored.empty()) {
    co_await disks_.doubt(std::move(reply.restored));  // fails the second time
    co_await register_here();
    co_return;
  }
  on_comparison(reply.compares ? session_.id() : SessionId());
  co_await disks_.note_compared(std::move(asked), std::move(reply.confirmed));
  accepted_ = true;
  lease_ = std::chrono::milliseconds(std::clamp<std::uint64_t>(reply.lease_ms, 100, 3600 * 1000));
  interval_ = std::chrono::milliseconds(std::clamp<std::uint64_t>(reply.heartbeat_ms, 10, 60 * 1000));
  page_ = std::clamp<std::size_t>(reply.report_page, 1, 16384);
  session_.answered(sent, lease_, endpoint_.executor().now());
  heard(reply.now_ms);
  append_lead_ms_ = reply.append_lead_ms;
}

Task<> HeartbeatLoop::report_chunks() {
  ChunkHandle after;
  for (Instant beat_at = endpoint_.executor().now() + interval_;;) {
    if (endpoint_.executor().now() >= beat_at) {
      beat_at = endpoint_.executor().now() + interval_;
      co_await beat_during_report();
    }
    std::vector<ChunkInfo> held = disks_.page_to_report(after, page_);
    bus::ReportChunks page;
    page.server = identity_.server;
    page.session = session_.id();
    page.after = after;
    page.last = held.size() < page_;
    for (const ChunkInfo& chunk : held)
      page.chunks.push_back({chunk.handle, chunk.version, chunk.length, chunk.damaged, chunk.suspect, chunk.sealed});
    if (!held.empty()) after = held.back().handle;
    const bool last = page.last;
    bus::ReportChunks::Reply reply = co_await call(std::move(page));
    if (!reply.known)
      co_await fail(Code::unavailable, "the master at {} no longer knows this server", settings_.masters[at_]);
    if (last) co_return;
  }
}

// The report of a million chunks can take longer than the master waits for a heartbeat.
Task<> HeartbeatLoop::beat_during_report() {
  const Instant sent = endpoint_.executor().now();
  const bus::Heartbeat::Reply reply = co_await call(heartbeat());
  if (!reply.known) co_return;  // the next page gets the same answer, if it lasts
  co_await follow(reply);
  session_.answered(sent, lease_, endpoint_.executor().now());
}

void HeartbeatLoop::report_damage(ChunkHandle handle, std::uint32_t block, std::string reason) {
  bus::ReportDamage damage;
  damage.handle = handle;
  damage.block = block;
  damage.reason = std::move(reason);
  queue(std::move(damage));
}

void HeartbeatLoop::report_repaired(ChunkHandle handle) {
  bus::ReportDamage damage;
  damage.handle = handle;
  damage.mended = true;
  queue(std::move(damage));
}

void HeartbeatLoop::queue(bus::ReportDamage damage) {
  if (damages_.size() >= kDamagesMax) {
    changed_ = true;  // a full report will have it
    return;
  }
  damage.server = identity_.server;
  damage.session = session_.id();
  damages_.push_back(std::move(damage));
}

Task<> HeartbeatLoop::report_damages() {
  while (!damages_.empty()) {
    bus::ReportDamage damage = damages_.front();
    Result<bus::Done> sent = co_await call(std::move(damage)).outcome();
    if (!sent && sent.error().outcome() == Outcome::may_have_happened) co_return;
    if (!sent && sent.error().code == Code::unreachable) co_return;
    damages_.pop_front();
  }
}

bus::Heartbeat HeartbeatLoop::heartbeat() {
  const DiskSet::Totals totals = disks_.totals();
  bus::Heartbeat ask;
  ask.server = identity_.server;
  ask.session = session_.id();
  ask.capacity = totals.capacity;
  ask.free = totals.free;
  ask.used = totals.used;
  ask.disks = disks_.disks();
  ask.chunks = disks_.count();
  ask.seen = memory_.seen();
  if (appended_ms_ > append_now()) ask.appended_ms = appended_ms_;
  ask.quarantined = disks_.quarantined().size();
  ask.quarantined_bytes = disks_.quarantined().bytes();
  ask.quarantined_since_ms = disks_.quarantined().oldest();
  ask.collected_goal = collected_goal_;
  ask.paces = latencies_.medians(endpoint_.executor().now());
  ask.progress = disks_.progress();
  const DiskSet::Strain strain = disks_.strain();
  ask.disk_us = std::max<std::uint64_t>(to_us(strain.latency), 1);  // 0 means that it was not measured
  ask.disk_impaired = strain.impaired;
  ask.disks_stalled = strain.stalled;
  ask.wall_ms = std::max<WallMs>(endpoint_.executor().wall_now(), 1);
  return ask;
}

// False: begin again with hello and registration, perhaps at another master.
Task<bool> HeartbeatLoop::beat() {
  // The next heartbeat is due one interval after the last one was sent, whether that was answered or not.
  const Duration gone = endpoint_.executor().now() - last_beat_;
  if (!report_due_)
    (void)co_await unless_taken_over(pause(std::clamp<Duration>(interval_ - gone, interval_ / 10, interval_)))
        .outcome();
  last_beat_ = endpoint_.executor().now();
  (void)co_await disks_.measure_space().outcome();  // on failure the old figures stay
  bus::Heartbeat ask = heartbeat();
  if (add_measurements) add_measurements(ask);
  bus::CallOptions options;
  options.deadline = std::max(interval_, beat_time_.get());  // one lost heartbeat must not make the next one late
  const Instant sent = endpoint_.executor().now();
  Task<bus::Heartbeat::Reply> asking = endpoint_.call(master(), std::move(ask), options);
  Result<bus::Heartbeat::Reply> reply = co_await unless_taken_over(std::move(asking)).outcome();
  if (taken_over_) co_return false;
  late_beats_ = !reply && reply.error().code == Code::deadline ? late_beats_ + 1 : 0;
  Result<> followed;
  if (reply && reply->known) followed = co_await follow(*reply).outcome();
  if (!followed) reply = fail(std::move(followed));
  if (!reply) {
    log::write_limited(log::Level::warn, "heartbeat_failed",
                       {{"master", settings_.masters[at_]}, {"reason", reply.error().text()}});
    if (reply.error().code == Code::refused) {
      PROBE("a master was refused after its registration of this server");
      move_on();
      co_return false;
    }
    // Registering again would add a full report to the load that has delayed the reply. A new leader announces itself.
    if (late_beats_ > 0 && late_beats_ <= kLateBeatsMax && endpoint_.bus().is_alive(master().address)) co_return true;
    const bool told = reply.error().code == Code::not_leader && !reply.error().why.empty();
    if (settings_.masters.size() == 1 && !told) co_return true;  // keep the session: this master may answer again
    told ? turn_to(reply.error().why.front().server) : move_on();
    co_return false;
  }
  if (!reply->known) {
    log::info("unknown_to_master", {{"master", settings_.masters[at_]}});
    co_return false;
  }
  session_.answered(sent, lease_, endpoint_.executor().now());
  beat_time_.answered(endpoint_.executor().now() - sent);
  call_time_.answered(endpoint_.executor().now() - sent);
  heard(reply->now_ms);
  append_lead_ms_ = reply->append_lead_ms;
  collected_goal_ = reply->collected_goal;
  master_host_ = std::move(reply->host);
  learn(reply->masters);
  note_ends();
  if (report_due_) {
    PROBE("a chunkserver went on with the next leader");
    report_due_ = false;
    const Result<> reported = co_await report_chunks().outcome();
    report_due_ = report_due_ || !reported;
    if (!reported) co_return taken_over_;
  }
  co_await report_damages();
  if (bus::is_wildcard(settings_.control) && host() != told_) {
    PROBE("a chunkserver got another address");
    log::info("address_changed", {{"before", told_}, {"now", host()}});
    co_return false;
  }
  if (disks_.update_hung()) changed_ = true;
  if (!std::exchange(changed_, false)) co_return true;
  // The master accepts a new full report only in a new session.
  session_.begin_anew(SessionId::random(endpoint_.random()));
  co_return false;
}

void HeartbeatLoop::heard(std::int64_t master_ms) {
  if (on_leader) on_leader(leader());
  said_ = {master_ms, endpoint_.executor().now()};
  if (master_ms <= master_now()) return;
  master_ms_ = master_ms;
  master_at_ = endpoint_.executor().now();
}

std::int64_t HeartbeatLoop::master_says() const {
  return said_.ms == 0 ? 0 : said_.ms + to_ms(endpoint_.executor().now() - said_.at);
}

std::int64_t HeartbeatLoop::master_now() const {
  return master_ms_ == 0 ? 0 : master_ms_ + to_ms(endpoint_.executor().now() - master_at_);
}

Task<Version> HeartbeatLoop::report_member(ChunkHandle handle, Version version, ServerId member, bool by_itself,
                                           Error error) {
  bus::AccuseMember ask;
  ask.server = identity_.server;
  ask.session = session_.id();
  ask.handle = handle;
  ask.version = version;
  ask.accused = member;
  ask.code = static_cast<std::uint16_t>(error.code);
  ask.confessed = by_itself;
  ask.reason = error.message.substr(0, kReasonMax);
  Result<bus::AccuseMember::Reply> decided = co_await call(std::move(ask)).outcome();
  if (!decided) {
    log::write_limited(log::Level::warn, "member_not_reported",
                       {{"chunk", handle}, {"member", member}, {"reason", decided.error().text()}});
  }
  co_return decided ? decided->version : Version{};
}

Task<> HeartbeatLoop::report_sealed(ChunkHandle handle, Version version, std::uint64_t length) {
  bus::ChunkSealed report{identity_.server, session_.id(), handle, version, length};
  (void)co_await call(std::move(report));
}

Task<bus::ReportWritten::Reply> HeartbeatLoop::report_written(std::vector<bus::ReportWritten::Written> chunks) {
  if (!registered_) co_await fail(Code::unavailable, "no master has registered this server");
  bus::ReportWritten report{identity_.server, session_.id(), std::move(chunks), master_says()};
  co_return co_await call(std::move(report));
}

Task<bus::FindChunk::Reply> HeartbeatLoop::find_chunk(ChunkHandle handle) {
  if (!registered_) co_await fail(Code::unavailable, "no master has registered this server");
  bus::FindChunk ask{handle};
  co_return co_await call(std::move(ask));
}

void HeartbeatLoop::move_on() { at_ = (at_ + 1) % settings_.masters.size(); }

Task<> HeartbeatLoop::leave(bool broken) {
  if (!registered_) co_return;
  bus::Heartbeat ask;
  ask.server = identity_.server;
  ask.session = session_.id();
  const DiskSet::Totals totals = disks_.totals();
  ask.capacity = totals.capacity;
  ask.free = totals.free;
  ask.used = totals.used;
  ask.chunks = disks_.count();
  ask.leaving = !broken;
  ask.progress = disks_.progress();
  if (broken) ask.disks = disks_.disks();
  bus::CallOptions options;
  options.deadline = 500ms;
  (void)co_await endpoint_.call(master(), std::move(ask), options).outcome();
}

}  // namespace gfs::chunkserver
