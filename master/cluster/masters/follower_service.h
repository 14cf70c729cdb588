// FollowerService: handles requests while this master is not the leader of its group.
//
// Clients that support redirection get the leader's address, and requests of other clients are forwarded. Chunkservers
// send heartbeats here too (AttendMaster), so that this master can take over without delay.
//
// Owned by Replica; lives on its loop.
#pragma once

#include <string>
#include <vector>

#include "bus/endpoint.h"
#include "bus/messages/cluster/masters.h"
#include "master/cluster/servers/server_table.h"
#include "master/log/consensus/group_survey.h"
#include "master/log/consensus/raft_driver.h"

namespace gfs::master {

class FollowerService {
 public:
  FollowerService(const MasterState& state, ServerTable& servers, RaftDriver& group)
      : state_(state), servers_(servers), group_(group) {}

  void serve(bus::Endpoint& endpoint);
  // Reports whether the leader's services are running in this process.
  void set_led(bool led) { leading_ = led; }

  // `survey` tells whether the group has lost its quorum. It outlives all requests.
  void set_survey(const GroupSurvey& survey) { survey_ = &survey; }

  Task<bus::Hello::Reply> hello(bus::Hello ask, bus::Caller caller);
  Task<bus::AttendMaster::Reply> attend(bus::AttendMaster ask, bus::Caller caller);

 private:
  bool redirect_or_forward(const bus::Peer& from, const bus::Envelope& header, const bus::Frames& frames);

  const MasterState& state_;
  ServerTable& servers_;
  RaftDriver& group_;
  bus::Endpoint* endpoint_ = nullptr;
  const GroupSurvey* survey_ = nullptr;
  bool leading_ = false;
};

// Returns the addresses of the group with the leader first, or none if this master has always been alone.
std::vector<std::string> addresses_of(const MasterState& state, const RaftDriver& group);
void describe_group(const MasterState& state, const RaftDriver& group, bus::Hello::Reply& reply);

}  // namespace gfs::master
