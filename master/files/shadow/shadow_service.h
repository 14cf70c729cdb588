// ShadowService: answers read-only requests from a shadow's copy of the master's state.
//
// The copy has the addresses of chunkservers and the members of chunks as the log has them, but not whether a server is
// alive: all are shown as "suspect". That does no harm: a reader names the chunk's version, a server without that
// version refuses, and the reader asks another one.
//
// Until the copy has once been complete, every request but hello gets unavailable, with the reason. Requests that
// are not listed here get read_only with the master's address: all changes, and what only the master knows.
//
// Owned by Shadow; lives on its loop.
#pragma once

#include <string>

#include "bus/endpoint.h"
#include "bus/messages/client/log.h"
#include "bus/messages/client/master.h"
#include "bus/messages/cluster/gossip.h"
#include "master/files/services/stale_reads.h"
#include "master/files/shadow/follower.h"

namespace gfs::master {

class ShadowService {
 public:
  explicit ShadowService(const Follower& follower) : follower_(follower) {}

  void serve(bus::Endpoint& endpoint);
  void set_address(std::string address) { address_ = std::move(address); }

  Task<bus::Hello::Reply> hello(bus::Hello ask, bus::Caller caller);
  Task<bus::ListServers::Reply> list_servers(bus::ListServers ask, bus::Caller caller);
  Task<bus::ClusterStatus::Reply> status(bus::ClusterStatus ask, bus::Caller caller);

 private:
  // unavailable: there is no complete copy yet. Do not keep the pointer over a co_await: the copy may be replaced.
  Result<const MasterState*> state() const;

  const Follower& follower_;
  StaleReads reads_{[this] { return state(); }};
  std::string address_;
  bus::Endpoint* endpoint_ = nullptr;
};

}  // namespace gfs::master
