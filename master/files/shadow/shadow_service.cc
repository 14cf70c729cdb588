#include "master/files/shadow/shadow_service.h"

#include <algorithm>

#include "master/cluster/keys/path_limit.h"
#include "master/files/services/answers/name_answers.h"
#include "master/state/namespace/removal.h"

namespace gfs::master {

namespace {

constexpr Duration kFarBehind = 10s;

}  // namespace

void ShadowService::serve(bus::Endpoint& endpoint) {
  endpoint_ = &endpoint;
  limit_keys(endpoint, [this]() -> Result<const Namespace*> {
    Result<const MasterState*> there = state();
    if (!there) return fail(std::move(there));
    return &(*there)->names();
  });
  reads_.serve(endpoint);
  endpoint.serve<&ShadowService::hello>(*this);
  endpoint.serve<&ShadowService::list_servers>(*this);
  endpoint.serve<&ShadowService::status>(*this);
  endpoint.set_elsewhere([this](const bus::Peer& from, const bus::Envelope& header, const bus::Frames&) {
    const std::string text = fmt::format("this is a read-only shadow; send {} to its master, {}",
                                         header.kind.substr(0, 64), follower_.master());
    endpoint_->decline(
        from, header, Error{.code = Code::read_only, .message = text, .advice = "connect to the master with --master"});
    return true;
  });
}

Result<const MasterState*> ShadowService::state() const {
  if (const MasterState* state = follower_.state()) return state;
  return fail(Code::unavailable, "this shadow of {} has not caught up with it yet: {}", follower_.master(),
              follower_.lack());
}

Task<bus::Hello::Reply> ShadowService::hello(bus::Hello, bus::Caller) {
  if (endpoint_->cluster().nil()) (void)co_await state();
  co_return bus::Hello::Reply{endpoint_->cluster(), "gfs-master " GFS_VERSION, follower_.chunk_size()};
}

Task<bus::ListServers::Reply> ShadowService::list_servers(bus::ListServers ask, bus::Caller) {
  const MasterState* there = co_await state();
  bus::ListServers::Reply reply;
  if (!ask.all) co_return reply;  // a shadow does not know which servers are up
  for (const auto& [id, known] : there->servers()) {
    bus::ServerInfo info;
    info.server = id;
    info.address = known.control;
    info.rack = known.rack;
    info.state = "suspect";
    reply.servers.push_back(std::move(info));
  }
  co_return reply;
}

Task<bus::ClusterStatus::Reply> ShadowService::status(bus::ClusterStatus, bus::Caller) {
  const MasterState* there = co_await state();
  bus::ClusterStatus::Reply reply;
  reply.cluster = endpoint_->cluster();
  reply.address = address_;
  reply.epoch = follower_.epoch();
  reply.term = follower_.term();
  reply.index = follower_.index();
  reply.suspect = static_cast<std::uint32_t>(there->servers().size());
  reply.files = there->names().files();
  reply.directories = there->names().directories();
  reply.chunks_total = there->chunks().size();
  const TrashTotals trash = trash_totals(there->names());
  reply.trash_items = trash.items;
  reply.trash_files = trash.usage.files;
  reply.trash_bytes = trash.usage.bytes;
  reply.codes.emplace_back("GFS_SHADOW");
  if (follower_.behind() > kFarBehind) reply.codes.emplace_back("GFS_SHADOW_BEHIND");
  reply.health = "WARN";
  reply.follows = follower_.master();
  reply.behind_ms = static_cast<std::uint64_t>(to_ms(follower_.behind()));
  co_return reply;
}

}  // namespace gfs::master
