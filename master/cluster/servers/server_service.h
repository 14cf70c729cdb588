// ServerService: registrations, heartbeats and reports of chunkservers.
//
// Before a server may join at a new address it is dialled there (AddressProbe): an address that only its owner can
// reach, or that leads to another server, would make writes fail later, far from the cause. Addresses like 127.0.0.1 are
// good as long as all servers run on the master's machine.
//
// Owned by Master; lives on its loop.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "bus/endpoint.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "bus/messages/cluster/new_server.h"
#include "master/cluster/servers/disk_memory.h"
#include "master/cluster/servers/probes/address_probe.h"
#include "master/cluster/servers/server_table.h"
#include "master/log/journal/journal.h"
#include "master/log/journal/log_store.h"

namespace gfs::master {

class ServerService {
 public:
  struct Settings {
    Duration heartbeat = 1s;
    Duration lease = 60s;  // as given to the servers
  };

  ServerService(const MasterState& state, Journal& journal, ServerTable& servers, AddressProbe& addresses,
                const LogStore& log, Settings settings)
      : state_(state),
        journal_(journal),
        servers_(servers),
        addresses_(addresses),
        log_(log),
        settings_(settings),
        disks_(state, journal) {}

  void serve(bus::Endpoint& endpoint);
  // Called for each replica that a server finds damaged.
  void on_damage(std::function<void(ServerId, ChunkHandle)> damage) { damage_ = std::move(damage); }
  // Called before a server registers: whether its key may speak for it.
  void on_joining(std::function<Task<>(bus::Caller, std::string node, bus::Address)> check) {
    check_key_ = std::move(check);
  }
  // Called when a server on another machine shows where it reaches this one ("10.0.0.1").
  void on_host(std::function<void(const std::string&)> host) { tell_host_ = std::move(host); }
  // Called with what each server has seen. Returns whether the log of the group lacks it.
  void on_seen(std::function<bool(ServerId, const bus::LogPosition&)> lacks) { lacks_ = std::move(lacks); }
  // Called for each page of a chunk report, during which the server sends no heartbeats.
  void on_report(std::function<void(const bus::ReportChunks&)> heard) { reported_ = std::move(heard); }
  // Called with each heartbeat of a registered server.
  void on_heartbeat(std::function<void(const bus::Heartbeat&)> observer) { beat_observer_ = std::move(observer); }
  // The addresses of the group, for Heartbeat::Reply.
  void name_masters(std::function<std::vector<std::string>()> masters) { masters_ = std::move(masters); }

  Task<bus::RegisterServer::Reply> register_server(bus::RegisterServer ask, bus::Caller caller);
  Task<bus::Heartbeat::Reply> heartbeat(bus::Heartbeat ask, bus::Caller caller);
  Task<bus::ReportChunks::Reply> report_chunks(bus::ReportChunks ask, bus::Caller caller);
  Task<bus::Done> report_damage(bus::ReportDamage ask, bus::Caller caller);
  Task<bus::Done> check_new(bus::CheckNewServer ask, bus::Caller caller);

 private:
  Task<bus::RegisterServer::Reply> enroll(bus::RegisterServer ask, bus::Caller caller);
  Result<> check(const bus::RegisterServer& ask) const;
  // invalid_argument: the address works only on one machine, but the servers are on several. Says what to set.
  Result<> check_machine(const bus::RegisterServer& ask) const;
  // Another server that is up and advertises the same address; nil: none.
  ServerId other_at(const bus::RegisterServer& ask) const;
  // Its name, with a number behind it if another server has that name already.
  std::string free_name(const bus::RegisterServer& ask);
  void note_refusal(ServerId server, const bus::Address& address, const Error& error);
  void note_host(const bus::RegisterServer& ask);
  // refused: the server has seen a log that goes further than this one, or another one.
  Result<> check_log(ServerId server, const bus::LogPosition& seen);
  // Only the durable part of the log: a power cut must not undo what servers remember of it.
  template <class Reply>
  void fill_position(Reply& reply) const {
    const bus::LogPosition here = log_.position();
    reply.epoch = here.epoch;
    reply.term = here.term;
    reply.index = here.index;
    reply.check = here.check;
    reply.now_ms = journal_.now();
    reply.append_lead_ms = state_.restored().append_time(reply.now_ms) - reply.now_ms;
  }

  const MasterState& state_;
  Journal& journal_;
  ServerTable& servers_;
  AddressProbe& addresses_;
  const LogStore& log_;
  const Settings settings_;
  DiskMemory disks_;
  bus::Endpoint* endpoint_ = nullptr;
  std::function<void(ServerId, ChunkHandle)> damage_;
  std::function<void(const std::string&)> tell_host_;
  std::function<bool(ServerId, const bus::LogPosition&)> lacks_;
  std::function<void(const bus::ReportChunks&)> reported_;
  std::function<void(const bus::Heartbeat&)> beat_observer_;
  std::function<std::vector<std::string>()> masters_;
  std::function<Task<>(bus::Caller, std::string, bus::Address)> check_key_;
  std::string host_;                         // of this machine, as others reach it; empty: not known
  std::map<ServerId, std::string> joining_;  // names of those that are registering now
};

}  // namespace gfs::master
