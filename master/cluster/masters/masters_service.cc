#include "master/cluster/masters/masters_service.h"

#include <algorithm>

#include "base/encoding/crc32c.h"
#include "base/log.h"
#include "base/runtime/chores.h"
#include "base/scope_exit.h"
#include "bus/address.h"
#include "bus/host_address.h"
#include "master/log/consensus/machine_name.h"
#include "master/state/consensus/group_members.h"

namespace gfs::master {

namespace {

constexpr Duration kMemberCheckInterval = 200ms;
constexpr Duration kTransferTime = 2s;
constexpr Duration kChangeTime = 2s;  // how long a removal waits for another change
constexpr Duration kChangePoll = 10ms;

}  // namespace

void MastersService::serve(bus::Endpoint& endpoint) {
  endpoint_ = &endpoint;
  endpoint.serve<&MastersService::join>(*this);
  endpoint.serve<&MastersService::list>(*this);
  endpoint.serve<&MastersService::remove>(*this);
  endpoint.serve<&MastersService::transfer>(*this);
}

std::vector<bus::MasterInfo> MastersService::masters() const {
  std::vector<bus::MasterInfo> all = state_.masters();
  if (all.empty()) all.push_back({group_.raft().self(), {}, false});
  for (bus::MasterInfo& one : all) {
    if (const bus::Address address = group_.address_of(one.id); !address.empty()) one.address = address;
  }
  return all;
}

Result<bus::MasterInfo> MastersService::find(const std::string& text) const {
  std::vector<bus::MasterInfo> found = masters();
  std::erase_if(found, [&](const bus::MasterInfo& one) {
    return hex(one.id) != text && one.address != text && one.address != "tcp://" + text;
  });
  if (found.empty()) return fail(Code::not_found, "no master '{}' is in the group", text.substr(0, 256));
  // A master may have moved to the address of a dead member.
  if (found.size() > 1)
    return fail(Code::refused, "{} masters have the address {}: give the id", found.size(), found.front().address);
  return found.front();
}

Task<> MastersService::change(std::vector<bus::MasterInfo> masters, OpHeader request) {
  if (changing_) co_await fail(Code::conflict, "another change of the group is in progress; retry later");
  changing_ = true;
  const ScopeExit changed([this] { changing_ = false; });
  SetMastersOp op{std::move(masters)};
  if (group_.raft().alone()) {
    // The new member starts from this checkpoint.
    const Checkpointer::Written written = co_await checkpointer_.now();
    co_await leave_alone_(written.index);
  }
  (void)co_await journal_.commit(std::move(op), request.request, request.digest);
}

Task<bus::JoinMasters::Reply> MastersService::join(bus::JoinMasters ask, bus::Caller caller) {
  if (caller.sender && !ask.asks && check_key_)
    co_await check_key_(std::move(caller), hex(ask.id), ask.address, ask.before.value == 0 ? "" : hex(ask.before));
  std::vector<bus::MasterInfo> all = masters();
  if (ask.asks) {
    co_await check_replaced(ask.before);
    co_return answer();
  }
  if (ask.id.value == 0 || ask.address.find("://") == std::string::npos || ask.address.size() > 256)
    co_await fail(Code::invalid_argument, "a master joins without an id or an address");
  // A master that listens on a wildcard learns its address from the masters that connect to it.
  if (group_.address_of(group_.raft().self()).empty()) group_.set_address(ask.reached);
  if (std::ranges::find(all, ask.id, &bus::MasterInfo::id) != all.end()) co_return answer();
  if (ask.before.value != 0) {
    co_await check_replaced(ask.before);
    std::erase_if(all, [&](const bus::MasterInfo& one) { return one.id == ask.before; });
  }
  if (all.size() >= kMastersMax)
    co_await fail(Code::refused, "the group has {} masters already: at most {} are possible", all.size(), kMastersMax);
  if (std::ranges::find(all, ask.address, &bus::MasterInfo::address) != all.end()) {
    co_await fail(
        Code::in_use,
        "the group already lists a master at {}. If its directory is lost, run `gfs-cli master remove {}` first",
        ask.address, ask.address);
  }
  all.push_back({ask.id, ask.address, true});
  co_await set(std::move(all));
  log::info("master_joined", {{"master", ask.id}, {"address", ask.address}});
  co_return answer();
}

bus::JoinMasters::Reply MastersService::answer() const {
  return {endpoint_->cluster(), state_.epoch(), state_.chunk_size()};
}

Result<> MastersService::check_replaced(MasterId before) const {
  const std::vector<bus::MasterInfo> all = masters();
  const auto found = std::ranges::find(all, before, &bus::MasterInfo::id);
  if (found == all.end() || before == group_.raft().self())
    return fail(Code::refused, "master {} is no longer a member of the group", before);
  if (group_.followers().answers(before)) return fail(Code::conflict, "master {} still answers", before);
  const Result<> possible = check_quorum_without(*found);
  // The error is temporary, because the other members may come back.
  if (!possible) return fail(Code::unavailable, "{}", possible.error().message);
  return {};
}

// Fails with refused if the remaining members would have no quorum.
Result<> MastersService::check_quorum_without(const bus::MasterInfo& gone) const {
  const std::size_t voters = group_.raft().members().voters.size() - (gone.learner ? 0 : 1);
  const std::size_t useful = group_.followers().useful(gone.id);
  if (useful >= voters / 2 + 1) return {};
  return fail(Code::refused, "without {} only {} of {} masters would answer and keep up, and the cluster would stop",
              gone.address, useful, voters);
}

std::string MastersService::needs(const std::set<std::string>& hosts) const {
  std::size_t voters = 0, stopped = 0, left = 0;
  for (const bus::MasterInfo& one : masters()) {
    if (one.learner) continue;
    ++voters;
    const bool there = hosts.contains(std::string(bus::host_of(one.address)));
    stopped += there ? 1 : 0;
    left += !there && group_.followers().keeps_up(one.id) ? 1 : 0;
  }
  if (voters == 1 || stopped == 0 || left > voters / 2) return {};
  return fmt::format("a master runs there too, and only {} of {} masters would answer and keep up", left, voters);
}

Task<> MastersService::run() {
  while (true) {
    co_await sleep_for_chore(endpoint_->executor(), kMemberCheckInterval);
    if (state_.masters().empty() || changing_) continue;
    std::vector<bus::MasterInfo> all = masters();
    const auto learner = std::ranges::find_if(
        all, [this](const bus::MasterInfo& one) { return one.learner && group_.followers().caught_up(one.id); });
    const bus::Address promoted = learner == all.end() ? bus::Address() : learner->address;
    if (learner != all.end()) learner->learner = false;
    if (all == state_.masters()) continue;
    const Result<> done = co_await set(std::move(all)).outcome();
    if (done && !promoted.empty())
      log::info("master_votes", {{"address", promoted}, {"voters", group_.raft().members().voters.size()}});
  }
}

Task<bus::ListMasters::Reply> MastersService::list(bus::ListMasters, bus::Caller) {
  const raft::Raft& raft = group_.raft();
  bus::ListMasters::Reply reply;
  reply.term = raft.term();
  for (const bus::MasterInfo& one : masters()) {
    bus::ListMasters::Master& row = reply.masters.emplace_back();
    row.id = one.id;
    row.address = one.address;
    row.machine = machine_name(state_, one);
    row.role = one.id == raft.self() ? "leader" : one.learner ? "learner" : "follower";
    row.index = raft.last();
    if (one.id == raft.self()) continue;
    const auto follower = raft.progress().find(one.id);
    const bool heard = follower != raft.progress().end() && follower->second.heard != Instant{};
    row.index = heard ? follower->second.match : 0;
    row.lag = raft.last() - row.index;
    row.heard_ms = heard ? to_ms(now() - follower->second.heard) : -1;
  }
  reply.spare = static_cast<std::uint32_t>(group_.followers().spare());
  co_return reply;
}

Task<bus::Done> MastersService::remove(bus::RemoveMaster ask, bus::Caller caller) {
  OpHeader request;
  request.request = caller.request;
  request.digest = crc32c(ask.master);
  // The change in progress may be an earlier attempt of this request.
  for (const Instant end = now() + kChangeTime; changing_ && now() < end;)
    co_await endpoint_->executor().sleep(kChangePoll);
  if (changing_) co_await fail(Code::unavailable, "another change of the group is still in progress");
  // Check for a duplicate request first, because another master may have the address by now.
  if (const std::optional<Decision> before = state_.repeated(request)) {
    if (!before->ok()) co_await fail(before->error());
    co_return bus::Done{};
  }
  const bus::MasterInfo gone = co_await find(ask.master);
  if (gone.id == group_.raft().self()) {
    co_await fail(Code::refused, "{} is the leader; run `gfs-cli master transfer` first, then remove it", gone.address);
  }
  co_await check_quorum_without(gone);
  std::vector<bus::MasterInfo> all = masters();
  std::erase_if(all, [&](const bus::MasterInfo& one) { return one.id == gone.id; });
  co_await set(std::move(all), request);
  log::info("master_removed", {{"master", gone.id}, {"address", gone.address}});
  co_return bus::Done{};
}

Task<bus::TransferLead::Reply> MastersService::transfer(bus::TransferLead ask, bus::Caller) {
  // This is a retry, and the leader has already changed.
  if (ask.term != 0 && ask.term < group_.raft().term() && ask.master.empty())
    co_return bus::TransferLead::Reply{group_.address_of(group_.raft().self())};
  MasterId successor = group_.followers().best_heir();
  if (!ask.master.empty()) {
    const bus::MasterInfo asked = co_await find(ask.master);
    if (asked.id == group_.raft().self()) co_return bus::TransferLead::Reply{asked.address};
    if (asked.learner || !group_.followers().keeps_up(asked.id))
      co_await fail(
          Code::refused, "{} cannot lead now: it {}", asked.address,
          asked.learner || group_.followers().answers(asked.id) ? "has not caught up yet" : "does not answer");
    successor = asked.id;
  }
  if (successor.value == 0) co_await fail(Code::refused, "there is no other master that could lead");
  const bus::Address address = group_.address_of(successor);
  co_await group_.hand_over(successor);
  // On success, this master steps down during the sleep, which cancels the request. The new leader answers the retry.
  co_await endpoint_->executor().sleep(kTransferTime + group_.round());
  co_return fail(Code::unavailable, "{} did not take over in time; nothing has changed", address);
}

}  // namespace gfs::master
