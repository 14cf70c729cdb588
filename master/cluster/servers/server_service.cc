#include "master/cluster/servers/server_service.h"

#include <algorithm>
#include <set>

#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "bus/address.h"
#include "bus/embedded_address.h"
#include "bus/host_address.h"
#include "bus/listen_address.h"
#include "bus/messages/client/master.h"
#include "master/cluster/servers/probes/lead_check.h"
#include "master/log/monitoring/counters.h"

namespace gfs::master {

namespace {

constexpr std::uint32_t kReportPage = 4096;
constexpr std::size_t kTextMax = 256;

// What a server could listen on instead, for an error.
std::string at_host(const bus::Address& address, const std::string& host) {
  return address.starts_with("tcp://") ? bus::with_host(address, host) : "tcp://" + host + ":PORT";
}

}  // namespace

void ServerService::serve(bus::Endpoint& endpoint) {
  endpoint_ = &endpoint;
  endpoint.serve<&ServerService::register_server>(*this);
  endpoint.serve<&ServerService::heartbeat>(*this);
  endpoint.serve<&ServerService::report_chunks>(*this);
  endpoint.serve<&ServerService::report_damage>(*this);
  endpoint.serve<&ServerService::check_new>(*this);
}

Result<> ServerService::check(const bus::RegisterServer& ask) const {
  if (ask.server.nil() || ask.session.nil())
    return fail(Code::invalid_argument, "a server registers without an id or a session");
  for (const std::string* address : {&ask.control, &ask.data}) {
    if (address->size() > kTextMax || address->find("://") == std::string::npos) {
      return fail(Code::invalid_argument, "server {}: '{}' is not an address", ask.server,
                  address->substr(0, kTextMax));
    }
  }
  if (ask.name.size() > bus::kServerNameMax)
    return fail(Code::invalid_argument, "server {}: its name is longer than {} bytes", ask.server, bus::kServerNameMax);
  if (ask.rack.size() > kTextMax)
    return fail(Code::invalid_argument, "server {}: the rack's name is too long", ask.server);
  // The same process may register again, and so may its successor on the same (exclusive) address. Any other process is
  // a second server with a copied directory.
  const Server* present = servers_.find(ask.server);
  if (present != nullptr && present->has_ended(ask.session)) {
    return fail(Code::refused, "server {}: session {} is over: another session took its place, or the server left",
                ask.server, ask.session);
  }
  auto known = state_.servers().find(ask.server);
  bool other = present != nullptr && present->session != ask.session && known != state_.servers().end() &&
               known->second.control != ask.control;
  if (other && servers_.up(ask.server, endpoint_->executor().now())) {
    return fail(Code::in_use, "server {} is running at {}, so the server at {} cannot use its identity", ask.server,
                known->second.control, ask.control);
  }
  return {};
}

Result<> ServerService::check_log(ServerId server, const bus::LogPosition& seen) {
  auto [outdated, differs] = compare_log(log_, seen);
  if (lacks_ && lacks_(server, seen) && !outdated) outdated = differs = true;
  if (seen.epoch > log_.position().epoch && state_.servers().contains(server) && !MUTANT("group_ignores_newer_epoch"))
    servers_.note_superseded();
  if (!outdated) {
    servers_.note_ahead(server, false, endpoint_->executor().now());
    return {};
  }
  PROBE("a master found that its log is outdated");
  servers_.note_ahead(server, true, endpoint_->executor().now());
  Error error{Code::refused, bus::refusal_of(log_.position(), server, seen, differs), {}};
  log::write_limited(log::Level::error, "master_behind", {{"server", server}, {"why", error.message}});
  return fail(std::move(error));
}

Result<> ServerService::check_machine(const bus::RegisterServer& ask) const {
  const bool local = bus::only_local(ask.control) || bus::only_local(ask.data), apart = is_apart(ask);
  if (local && apart) {
    return fail(Code::invalid_argument,
                "server {} advertises {}, which is a loopback address that other machines cannot reach: start it with "
                "--listen {}, or with --advertise",
                ask.server, ask.control, at_host(ask.control, ask.here));
  }
  const auto known = state_.servers().find(ask.server);
  if (local == apart || (known != state_.servers().end() && known->second.control == ask.control)) return {};
  // It runs here with an address for this machine only, or elsewhere with one for all. Do the others fit?
  ServerId local_one;
  bool any_apart = false;
  for (const auto& [id, server] : servers_.all()) {
    if (id == ask.server || !servers_.up(id, endpoint_->executor().now())) continue;
    any_apart = any_apart || server.apart;
    const auto other = state_.servers().find(id);
    if (other != state_.servers().end() && bus::only_local(other->second.control)) local_one = id;
  }
  const std::string host = apart ? ask.there : host_.empty() ? "ADDRESS" : host_;
  if (local && any_apart) {
    return fail(Code::invalid_argument,
                "server {} advertises {}, but there are servers on other machines, which cannot reach it: start it "
                "with --listen {}, or with --advertise",
                ask.server, ask.control, at_host(ask.control, host));
  }
  // Once there are others like this one, AddressLoop finds the server that they cannot reach.
  if (apart && !any_apart && !local_one.nil()) {
    const bus::Address& theirs = state_.servers().at(local_one).control;
    return fail(Code::invalid_argument,
                "server {} runs on another machine than server {}, which advertises {}: start that one with --listen "
                "{}, or with --advertise",
                ask.server, local_one, theirs, at_host(theirs, host));
  }
  return {};
}

ServerId ServerService::other_at(const bus::RegisterServer& ask) const {
  for (const auto& [id, known] : state_.servers()) {
    if (id != ask.server && known.control == ask.control && servers_.up(id, endpoint_->executor().now())) return id;
  }
  return {};
}

std::string ServerService::free_name(const bus::RegisterServer& ask) {
  if (ask.name.empty()) return {};
  std::set<std::string> taken;
  for (const auto& [id, known] : state_.servers()) {
    if (id != ask.server) taken.insert(known.name);
  }
  for (const auto& [id, server] : servers_.all()) {
    if (id != ask.server) taken.insert(server.name);
  }
  for (const auto& [id, name] : joining_) {
    if (id != ask.server) taken.insert(name);
  }
  std::string name = ask.name;
  for (int number = 2; taken.contains(name); ++number) name = fmt::format("{}-{}", ask.name, number);
  joining_[ask.server] = name;
  return name;
}

void ServerService::note_host(const bus::RegisterServer& ask) {
  if (!is_apart(ask) || ask.there.size() > kTextMax || ask.there == host_) return;
  host_ = ask.there;
  if (tell_host_) tell_host_(host_);
}

void ServerService::note_refusal(ServerId server, const bus::Address& address, const Error& error) {
  // Others pass, or have a health code of their own.
  if (error.code != Code::invalid_argument && error.code != Code::in_use && error.code != Code::unreachable) return;
  servers_.refused().note(server, endpoint_->executor().now());
  log::write_limited(log::Level::error, "registration_refused",
                     {{"server", server}, {"address", address.substr(0, kTextMax)}, {"why", error.message}});
}

Task<bus::RegisterServer::Reply> ServerService::register_server(bus::RegisterServer ask, bus::Caller caller) {
  const ServerId server = ask.server;
  const bus::Address address = ask.control;
  note_host(ask);
  Result<bus::RegisterServer::Reply> reply = co_await enroll(std::move(ask), std::move(caller)).outcome();
  joining_.erase(server);
  if (reply) {
    servers_.refused().forget(server);
  } else {
    note_refusal(server, address, reply.error());
  }
  co_return co_await std::move(reply);
}

Task<bus::RegisterServer::Reply> ServerService::enroll(bus::RegisterServer ask, bus::Caller caller) {
  co_await check_log(ask.server, ask.seen);
  co_await check(ask);
  co_await check_machine(ask);
  auto known = state_.servers().find(ask.server);
  const ServerId other = other_at(ask);
  if (caller.sender && check_key_) {
    co_await check_key_(caller, ask.server.text(), ask.control);
    known = state_.servers().find(ask.server);
  }
  const bool moved = known == state_.servers().end() || known->second.control != ask.control;
  if (moved || !other.nil()) {
    AddressProbe::Subject subject{ask.server, ask.control};
    co_await addresses_.may_join(std::move(subject));
    co_await check(ask);
    known = state_.servers().find(ask.server);
  }
  ask.name = free_name(ask);
  KnownServer now_known{ask.control, ask.data, ask.rack, ask.name};
  if (known == state_.servers().end() || known->second != now_known) {
    AddServerOp op{ask.server, ask.control, ask.data, ask.rack, now_known.name, kLevel};
    (void)co_await journal_.commit(std::move(op));
    co_await check(ask);
  }
  bus::RegisterServer::Reply reply;
  reply.restored = disks_.older(ask.server, ask.progress);
  if (!reply.restored.empty()) {
    PROBE("a server registered with a disk from an older image");
    log::error("disk_is_older", {{"server", ask.server}, {"disk", reply.restored.front()}});
    reply.cluster = endpoint_->cluster();
    fill_position(reply);
    co_return reply;
  }
  reply.confirmed = co_await disks_.accept(ask.server, ask.progress, endpoint_->executor().now());
  co_await check(ask);
  const Server* before = servers_.find(ask.server);
  bool fresh = before == nullptr || before->session != ask.session;
  servers_.open_session(ask, caller.peer.route, endpoint_->executor().now());
  if (moved) servers_.note_reachable(ask.server, endpoint_->executor().now());
  if (fresh) {
    log::info("server_registered", {{"server", ask.server},
                                    {"address", ask.control},
                                    {"rack", ask.rack},
                                    {"chunks", ask.chunks},
                                    {"name", ask.name}});
  }
  reply.cluster = endpoint_->cluster();
  reply.lease_ms = static_cast<std::uint64_t>(to_ms(settings_.lease));
  reply.heartbeat_ms = static_cast<std::uint64_t>(to_ms(settings_.heartbeat));
  reply.report_page = kReportPage;
  reply.compares = state_.servers().size() > 1 && !bus::is_embedded(ask.control);
  fill_position(reply);
  co_return reply;
}

Task<bus::Heartbeat::Reply> ServerService::heartbeat(bus::Heartbeat ask, bus::Caller caller) {
  if (caller.sender && caller.sender->node != ask.server.text())
    co_await fail(Code::not_allowed, "the key of {} does not belong to server {}", caller.sender->name, ask.server);
  co_await check_log(ask.server, ask.seen);
  bus::Heartbeat::Reply reply;
  const Instant now = endpoint_->executor().now();
  reply.known = servers_.heartbeat(ask, caller.peer.route, now);
  if (reply.known) ++counted.leases_extended;
  if (reply.known && beat_observer_) beat_observer_(ask);
  if (reply.known && ask.collected_bytes >= 0)
    reply.collected_goal = static_cast<std::int64_t>(ask.collected_bytes + servers_.find(ask.server)->garbage_bytes);
  if (ask.wall_ms > 0) servers_.note_clock(ask.server, ask.wall_ms - endpoint_->executor().wall_now());
  if (reply.known) (void)co_await disks_.note(ask.server, ask.progress, now).outcome();
  if (reply.known && ask.appended_ms > state_.restored().append_time(journal_.now()))
    (void)co_await journal_.commit(AdvanceAppendsOp{ask.appended_ms}).outcome();
  fill_position(reply);
  reply.host = host_;
  if (masters_) reply.masters = masters_();
  if (reply.known && ask.leaving) log::info("server_left", {{"server", ask.server}});
  co_return reply;
}

Task<bus::ReportChunks::Reply> ServerService::report_chunks(bus::ReportChunks ask, bus::Caller) {
  if (reported_) reported_(ask);
  bool known = co_await servers_.report(ask);
  if (known && ask.last)
    log::info("server_reported",
              {{"server", ask.server}, {"up_to", ask.chunks.empty() ? ask.after : ask.chunks.back().handle}});
  bus::ReportChunks::Reply reply;
  reply.known = known;
  co_return reply;
}

Task<bus::Done> ServerService::report_damage(bus::ReportDamage ask, bus::Caller) {
  if (ask.mended) {
    log::info("replica_repaired", {{"server", ask.server}, {"chunk", ask.handle}});
  } else {
    log::error(
        "replica_damaged",
        {{"server", ask.server}, {"chunk", ask.handle}, {"block", ask.block}, {"why", ask.reason.substr(0, kTextMax)}});
  }
  if (state_.chunks().has(ask.handle)) servers_.damage(ask);
  if (!ask.mended && damage_) damage_(ask.server, ask.handle);
  co_return bus::Done{};
}

Task<bus::Done> ServerService::check_new(bus::CheckNewServer ask, bus::Caller) {
  for (const auto& [id, known] : state_.servers()) {
    if (known.control != ask.control || state_.directives().drains(id)) continue;
    co_await fail(Code::refused, "server {} was at {} and has not been drained", id, ask.control);
  }
  co_return bus::Done{};
}

}  // namespace gfs::master
