#include "chunkserver/primary/configure_service.h"

#include <algorithm>

#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"

namespace gfs::chunkserver {

namespace {

constexpr std::size_t kMembersMax = 8;
constexpr Duration kStepTime = 1s;  // for one try without progress; writers wait this long for each lost message
// If a member reports no progress of a resync, the order is repeated, and joins the running copy. The master
// must learn which member failed while it still waits.
constexpr int kCopyTries = 30;
constexpr Duration kRetryErrorsFor = 10s;  // a copy that has failed after this time will not succeed
constexpr int kTries = 3;

bool may_pass(Code code) { return code == Code::deadline || code == Code::lost_link || code == Code::overloaded; }

template <class T>
Future<std::vector<Result<T>>> start_all(TaskGroup& group, std::vector<Task<T>> tasks) {
  using Results = std::vector<Result<T>>;
  Promise<Results> promise;
  Future<Results> results = promise.future();
  group.spawn(all_of(std::move(tasks)),
              [promise = std::move(promise)](Result<Results> all) mutable { promise.set(std::move(all)); });
  return results;
}

// Repeats a call whose error says nothing about the member.
template <class M>
Task<typename M::Reply> patiently(bus::Endpoint& endpoint, bus::Member member, M ask, int tries = kTries) {
  const Instant begun = endpoint.executor().now();
  for (int attempt = 1, errors = 0;; ++attempt) {
    bus::CallOptions options;
    options.deadline = kStepTime;
    options.receiver = member.server;
    M again = ask;
    Result<typename M::Reply> reply =
        co_await endpoint.call(bus::Peer::at(member.control), std::move(again), options).outcome();
    if (reply) co_return std::move(*reply);
    const bool was_silent = reply.error().code == Code::deadline && !reply.error().reported;
    const bool keeps_failing =
        !was_silent && (++errors >= kTries || endpoint.executor().now() - begun >= kRetryErrorsFor);
    if (attempt >= tries || keeps_failing || !may_pass(reply.error().code)) co_await fail(std::move(reply));
  }
}

}  // namespace

Task<bus::Configure::Reply> ConfigureService::configure(bus::Configure ask, bus::Caller) {
  co_await check(ask);
  const ChunkHandle handle = ask.handle;
  const Version version = ask.version;
  const bool frozen = ask.frozen;
  if (!order_.active(handle, version)) {
    Task<> activated = activations_.join({handle, version}, run(std::move(ask))).landing;
    co_await std::move(activated);
  }
  // Another order may have activated the version with a different `frozen`.
  if (frozen) {
    co_await order_.freeze(handle, version);
  } else if (order_.frozen(handle, version)) {
    co_await fail(Code::conflict, "chunk {} version {}: it is frozen and cannot be unfrozen", handle, version);
  }
  bus::Configure::Reply reply;
  reply.damaged = order_.damaged(handle);
  if (std::optional<ChunkInfo> held = disks_.find(handle)) reply.length = held->length;
  co_return reply;
}

Result<> ConfigureService::check(const bus::Configure& ask) const {
  if (ask.handle.value == 0 || ask.version.value == 0 || ask.members.empty() || ask.members.size() > kMembersMax) {
    return fail(Code::invalid_argument, "configuration of chunk {} version {} with {} members", ask.handle, ask.version,
                ask.members.size());
  }
  bool named = false;
  for (const bus::Member& member : ask.members) {
    if (member.server == self_) {
      named = true;
    } else if (member.server.nil() || member.control.find("://") == std::string::npos) {
      return fail(Code::invalid_argument, "configuration of chunk {} version {}: a member without id or address",
                  ask.handle, ask.version);
    }
  }
  if (!named) {
    return fail(Code::invalid_argument, "configuration of chunk {} version {}: server {} is not a member", ask.handle,
                ask.version, self_);
  }
  return {};
}

Result<> ConfigureService::may_lead(const bus::Configure& ask) const {
  if (order_.released(ask.handle, ask.version)) {
    return fail(Code::conflict, "chunk {} version {}: server {} has released it", ask.handle, ask.version, self_);
  }
  std::optional<ChunkInfo> held = disks_.find(ask.handle);
  if (!held) return {};
  if (held->version > ask.version || held->fence > ask.version) {
    return fail(Code::stale_version, "chunk {} version {}: version {} is held by server {}, {} promised", ask.handle,
                ask.version, held->version, self_, held->fence);
  }
  auto ours = adopted_here_.find(ask.handle);
  const bool before = ours == adopted_here_.end() || ours->second != ask.version;
  if (held->version == ask.version && before && !MUTANT("resume_version_after_restart")) {
    return fail(Code::conflict,
                "chunk {} version {}: server {} adopted it in an earlier process or for another primary", ask.handle,
                ask.version, self_);
  }
  return {};
}

Task<> ConfigureService::run(bus::Configure ask) {
  const Instant ordered = endpoint_.executor().now();
  co_await may_lead(ask);
  Settled settled;
  if (!ask.virgin || ask.version.value > 1) {
    std::vector<MemberState> states = co_await prepare(ask);
    // An earlier version of this chunk was tried. Nothing in it was acknowledged, so any replica will do as the base,
    // even one in doubt. If no member holds it, it begins empty.
    const bool left = std::ranges::any_of(states, [](const MemberState& one) { return one.held; });
    if (ask.virgin && left) {
      PROBE("an unwritten chunk was tried before");
      ask.virgin = false;
      ask.salvage = true;
    }
    if (!ask.virgin) settled = co_await settle(ask, std::move(states));
  }
  co_await adopt(ask, settled.state);
  // A newer version may have come meanwhile.
  std::optional<ChunkInfo> held = disks_.find(ask.handle);
  if (!held || held->version != ask.version || held->fence > ask.version) {
    co_await fail(Code::stale_version, "chunk {} version {}: a newer version came meanwhile", ask.handle, ask.version);
  }
  if (order_.released(ask.handle, ask.version)) {
    co_await fail(Code::conflict, "chunk {} version {}: server {} has released it meanwhile", ask.handle, ask.version,
                  self_);
  }
  const std::size_t members = ask.members.size();
  const ChunkHandle handle = ask.handle;
  const Version version = ask.version;
  order_.activate(std::move(ask), std::move(settled.damaged), ordered);
  adopted_here_.erase(handle);  // never activated again: if it ends, the master grants the next version
  log::debug("version_active", {{"chunk", handle}, {"version", version}, {"members", members}});
}

// If the base turns out to be damaged, it says so when it is prepared again. Then another member may be better.
Task<ConfigureService::Settled> ConfigureService::settle(bus::Configure ask, std::vector<MemberState> states) {
  for (int attempt = 1;; ++attempt) {
    const auto is_damaged = [](const MemberState& one) { return one.state.damaged; };
    const std::ptrdiff_t damaged = std::ranges::count_if(states, is_damaged);
    Result<Settled> base = co_await make_equal(ask, std::move(states)).outcome();
    if (base) co_return std::move(*base);
    if (attempt == kTries) co_await fail(std::move(base));
    states = co_await prepare(ask);
    if (std::ranges::count_if(states, is_damaged) <= damaged) co_await fail(std::move(base));
    PROBE("the base of a resync turned out to be damaged");
  }
}

Task<std::vector<MemberState>> ConfigureService::prepare(bus::Configure ask) {
  std::vector<Task<bus::PrepareVersion::Reply>> asked;
  std::vector<bus::Member> others;
  for (const bus::Member& member : ask.members) {
    if (member.server == self_) continue;
    bus::PrepareVersion there{ask.handle, ask.version, self_};
    others.push_back(member);
    asked.push_back(prepare_there(member, std::move(there)));
  }
  // After any member's promise, an older primary cannot get all confirmations.
  TaskGroup group;
  auto theirs = start_all(group, std::move(asked));
  const bus::PrepareVersion::Reply own = co_await replica_.prepare(ask.handle, ask.version, self_);
  std::vector<Result<bus::PrepareVersion::Reply>> answers = co_await std::move(theirs);
  std::vector<Result<>> results;
  for (Result<bus::PrepareVersion::Reply>& answer : answers) {
    results.push_back(answer ? Result<>() : Result<>(fail(answer.error())));
  }
  Error error = failed(ask, "prepare it", others, results);
  if (!error.why.empty()) co_await fail(std::move(error));
  std::vector<MemberState> states;
  auto next = answers.begin();
  for (const bus::Member& member : ask.members) {
    MemberState state;
    state.joining = std::ranges::find(ask.joining, member.server) != ask.joining.end();
    const bus::PrepareVersion::Reply& reply = member.server == self_ ? own : **next++;
    state.held = reply.held;
    state.state = reply.state;
    state.unverified_length = reply.unverified_length;
    state.journal_damaged = reply.journal_damaged;
    states.push_back(std::move(state));
  }
  co_return states;
}

Task<bus::PrepareVersion::Reply> ConfigureService::prepare_there(bus::Member member, bus::PrepareVersion ask) {
  return patiently(endpoint_, std::move(member), std::move(ask));
}

Task<ConfigureService::Settled> ConfigureService::make_equal(bus::Configure ask, std::vector<MemberState> states) {
  auto own = std::ranges::find(ask.members, self_, &bus::Member::server) - ask.members.begin();
  std::size_t base = co_await choose_base(states, ask.salvage, ask.synced);
  // If this server equals the base, use it as the base: then nothing has to be fetched here.
  if (!differs(states[own], states[base].state) && !states[own].joining) base = static_cast<std::size_t>(own);
  const bus::ReplicaState state = states[base].state;
  const auto has_bytes = [](const MemberState& one) { return one.held && !one.joining; };
  if (states[base].journal_damaged && state.length < ask.synced && std::ranges::count_if(states, has_bytes) == 1) {
    // The missing bytes may be a hole, but nothing proves that. After a salvage, they would be read as zeros.
    const Result<> is_short =
        fail(Code::corrupt, "its journal was damaged, and the last replica has {} of {} synced bytes", state.length,
             ask.synced);
    co_await fail(failed(ask, "resync", {ask.members[base]}, {is_short}));
  }
  if (states[base].state.suspect) PROBE("all members were in doubt: the most advanced one was taken");
  if (base != static_cast<std::size_t>(own)) PROBE("the new primary was not the most advanced member");
  Settled settled{state, {}};
  if (MUTANT("skip_reconcile")) co_return settled;
  const bus::Member source = ask.members[base];
  std::vector<Task<bus::MakeEqual::Reply>> copies;
  std::vector<bus::Member> copying;
  for (std::size_t i = 0; i < ask.members.size(); ++i) {
    const bool base_to_settle = i == base && states[i].state.suspect;
    if (i == base ? !base_to_settle : !differs(states[i], state)) {
      if (states[i].state.damaged) settled.damaged.push_back(ask.members[i].server);
      continue;
    }
    copying.push_back(ask.members[i]);
    bus::MakeEqual order{ask.handle, ask.version, source, state.damaged};
    if (ask.members[i].server == self_) {
      copies.push_back(copies_.run(std::move(order)));
    } else {
      copies.push_back(make_equal_there(ask.members[i], std::move(order)));
    }
  }
  if (copies.empty()) co_return settled;
  log::info("reconciling",
            {{"chunk", ask.handle}, {"version", ask.version}, {"base", source.server}, {"differing", copying.size()}});
  std::vector<Result<bus::MakeEqual::Reply>> copied = co_await all_of(std::move(copies));
  std::vector<Result<>> results;
  for (std::size_t i = 0; i < copied.size(); ++i) {
    results.push_back(copied[i] ? Result<>() : Result<>(fail(copied[i].error())));
    if (copied[i] && copied[i]->state.damaged) settled.damaged.push_back(copying[i].server);
  }
  Error error = failed(ask, "resync", copying, results);
  if (!error.why.empty()) co_await fail(std::move(error));
  const auto was_overwritten = [&state](const MemberState& one) { return lacks_overwrite(one, state); };
  if (on_overwritten && std::ranges::any_of(states, was_overwritten)) on_overwritten(ask.handle);
  co_return settled;
}

Task<bus::MakeEqual::Reply> ConfigureService::make_equal_there(bus::Member member, bus::MakeEqual ask) {
  return patiently(endpoint_, std::move(member), std::move(ask), kCopyTries);
}

Task<> ConfigureService::adopt(bus::Configure ask, bus::ReplicaState base) {
  bus::AdoptVersion adoption{ask.handle, ask.version, self_, ask.virgin, base, {}};
  std::vector<bus::Member> others;
  for (const bus::Member& member : ask.members) {
    if (member.server == self_) {
      adoption.address = member.control;
    } else {
      others.push_back(member);
    }
  }
  const auto adoption_by = [&](ServerId server) {
    bus::AdoptVersion its = adoption;
    for (const bus::Member& member : ask.members) {
      if (member.server != server) its.peers.push_back(member.data);
    }
    return its;
  };
  std::vector<Task<>> adoptions;
  for (const bus::Member& member : others) adoptions.push_back(adopt_there(member, adoption_by(member.server)));
  // The members are equal and have fenced off all older versions, so they may adopt in any order. A process that
  // starts with an adopted version may have been its active primary, and therefore needs the next one (may_lead).
  TaskGroup group;
  auto theirs = start_all(group, std::move(adoptions));
  (void)co_await replica_.adopt(adoption_by(self_));
  adopted_here_[ask.handle] = ask.version;
  const std::vector<Result<>> adopted = co_await std::move(theirs);
  Error error = failed(ask, "adopt it", others, adopted);
  if (!error.why.empty()) co_await fail(std::move(error));
}

Task<> ConfigureService::adopt_there(bus::Member member, bus::AdoptVersion ask) {
  (void)co_await patiently(endpoint_, std::move(member), std::move(ask));
}

Error ConfigureService::failed(const bus::Configure& ask, const char* what, const std::vector<bus::Member>& members,
                               const std::vector<Result<>>& results) const {
  Error error{Code::replica_failed, {}, {}};
  for (std::size_t i = 0; i < results.size(); ++i) {
    if (!results[i]) error.why.push_back(results[i].error().as_reason(name_of(members[i])));
  }
  if (error.why.empty()) return error;
  error.message = fmt::format("chunk {} version {}: {} did not {}: {}", ask.handle, ask.version,
                              error.why.front().server, what, error.why.front().text());
  log::write_limited(log::Level::warn, "configuration_failed",
                     {{"chunk", ask.handle}, {"version", ask.version}, {"reason", error.message}});
  return error;
}

std::string ConfigureService::name_of(const bus::Member& member) const {
  return fmt::format("server {} at {}", member.server, member.control);
}

}  // namespace gfs::chunkserver
