#include "master/cluster/masters/follower_service.h"

#include <algorithm>

#include "base/probe.h"

namespace gfs::master {

namespace {

constexpr Duration kBehindFor = 2s;  // longer than an election

}  // namespace

std::vector<std::string> addresses_of(const MasterState& state, const RaftDriver& group) {
  std::vector<std::string> all;
  const MasterId leader = group.raft().leader();
  for (const bus::MasterInfo& one : state.masters()) {
    std::string address = group.address_of(one.id);
    if (!address.empty()) all.insert(one.id == leader ? all.begin() : all.end(), std::move(address));
  }
  return all;
}

void describe_group(const MasterState& state, const RaftDriver& group, bus::Hello::Reply& reply) {
  reply.masters = addresses_of(state, group);
  // The leader is missing from the list if this master has not yet applied the entry that added it.
  const bus::Address leader = group.leader();
  if (!reply.masters.empty() && reply.masters.front() == leader) reply.term = group.raft().term();
}

void FollowerService::serve(bus::Endpoint& endpoint) {
  endpoint_ = &endpoint;
  endpoint.serve<&FollowerService::hello>(*this);
  endpoint.serve<&FollowerService::attend>(*this);
  endpoint.set_elsewhere([this](const bus::Peer& from, const bus::Envelope& header, const bus::Frames& frames) {
    return redirect_or_forward(from, header, frames);
  });
}

Task<bus::Hello::Reply> FollowerService::hello(bus::Hello, bus::Caller) {
  bus::Hello::Reply reply{endpoint_->cluster(), "gfs-master " GFS_VERSION, state_.chunk_size()};
  reply.level = kLevel;
  reply.epoch = group_.epoch();
  describe_group(state_, group_, reply);
  co_return reply;
}

Task<bus::AttendMaster::Reply> FollowerService::attend(bus::AttendMaster ask, bus::Caller caller) {
  if (caller.sender && caller.sender->node != ask.server.server.text())
    co_await fail(Code::not_allowed, "the key of {} does not belong to server {}", caller.sender->name,
                  ask.server.server);
  const Instant now = endpoint_->executor().now();
  group_.note_visit(ask.server.server, ask.beat.seen);
  const auto known = state_.servers().find(ask.server.server);
  // The leader decides who may register, and at which address.
  const bool registered = known != state_.servers().end() && known->second.control == ask.server.control;
  if (registered && !leading_ && !ask.server.session.nil()) {
    const Server* present = servers_.find(ask.server.server);
    if (present == nullptr || present->session != ask.server.session)
      servers_.open_session(ask.server, caller.peer.route, now);
    (void)servers_.heartbeat(ask.beat, caller.peer.route, now);
  }
  co_return bus::AttendMaster::Reply{addresses_of(state_, group_)};
}

bool FollowerService::redirect_or_forward(const bus::Peer& from, const bus::Envelope& header,
                                          const bus::Frames& frames) {
  if (leading_) return false;
  const bus::Address leader = group_.raft().leader() == group_.raft().self() ? bus::Address() : group_.leader();
  const bool client = (header.role & bus::kAnyClient) != 0;
  if (client && !header.seeks && !leader.empty()) {
    PROBE("a follower passed a request on");
    endpoint_->pass_on(leader, from, header, frames);
    return true;
  }
  Error error{Code::not_leader, "this master does not lead its group", {}};
  // A simple client does not know not_leader, but retries after unavailable.
  if (client && !header.seeks) error.code = Code::unavailable;
  // A master that is refused by the others lacks their latest entries, which is no reason for a recovery.
  const bool is_refused = survey_ != nullptr && survey_->is_refused();
  const Result<> complete = is_refused ? Result<>() : group_.check_complete(kBehindFor);
  if (leader.empty() && survey_ != nullptr && !survey_->quorum_loss().empty() && complete) {
    error.message = survey_->quorum_loss();
    error.cause = Cause::no_quorum;
  } else if (leader.empty()) {
    error.message += ", and no leader is known yet";
    if (!complete) error.message += ": " + complete.error().message;
  } else {
    error.why.push_back({leader, "leads the group", Code::ok, Cause::leads_group});
  }
  endpoint_->decline(from, header, error);
  return true;
}

}  // namespace gfs::master
