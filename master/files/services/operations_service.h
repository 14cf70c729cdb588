// OperationsService: the operators' commands for servers and repair. Drain, maintenance, forget; "may this server
// stop?"; pause and speed of repair; the reasons for the master's decisions.
//
// Owned by Master; lives on its loop.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "bus/endpoint.h"
#include "bus/messages/client/repair.h"
#include "master/cluster/layout/chunk_placer.h"
#include "master/cluster/layout/decision_log.h"
#include "master/cluster/repair/balance_loop.h"
#include "master/cluster/repair/lacking_chunks.h"
#include "master/cluster/repair/repair_loop.h"
#include "master/cluster/space/space_outlook.h"
#include "master/cluster/versions/version_watch.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class OperationsService {
 public:
  static constexpr std::size_t kServersMax = 256;  // in one request
  static constexpr std::size_t kPiece = 20'000;    // chunks per turn of the loop
  static constexpr std::uint32_t kRepairsMax = 1000, kDecisionsMax = 1000, kFillsMax = 1000;
  static constexpr WallMs kMaintMax = 30ll * 24 * 3600 * 1000;

  OperationsService(const MasterState& state, Journal& journal, ServerTable& servers, const ChunkPlacer& placer,
                    const RepairLoop& repair, const BalanceLoop& balance, DecisionLog& decisions, ChunkCensus& census,
                    SpaceOutlook& outlook)
      : state_(state),
        journal_(journal),
        servers_(servers),
        placer_(placer),
        repair_(repair),
        balance_(balance),
        decisions_(decisions),
        census_(census),
        outlook_(outlook),
        lacking_(state, servers, repair.planner(), census) {}

  void serve(bus::Endpoint& endpoint);
  // Outlives this. Call it before serve().
  void watch_versions(VersionWatch& versions) { versions_ = &versions; }
  // Returns why the group could not go on without the masters on these hosts; empty: it could.
  using CheckHosts = std::function<std::string(const std::set<std::string>& hosts)>;
  void check_masters(CheckHosts check) { check_masters_ = std::move(check); }

  Task<bus::Done> mark_server(bus::MarkServer ask, bus::Caller caller);
  Task<bus::Done> forget_server(bus::ForgetServer ask, bus::Caller caller);
  Task<bus::Done> finish_upgrade(bus::FinishUpgrade ask, bus::Caller caller);
  Task<bus::AskStop::Reply> ask_stop(bus::AskStop ask, bus::Caller caller);
  Task<bus::Done> set_repair(bus::SetRepair ask, bus::Caller caller);
  Task<bus::ListRepairs::Reply> list_repairs(bus::ListRepairs ask, bus::Caller caller);
  Task<bus::ShowBalance::Reply> show_balance(bus::ShowBalance ask, bus::Caller caller);
  Task<bus::Explain::Reply> explain(bus::Explain ask, bus::Caller caller);

 private:
  Instant now() const { return endpoint_->executor().now(); }
  WallMs wall() const { return endpoint_->executor().wall_now(); }
  // Visits all chunks, with pauses for other tasks. A change meanwhile may be seen or not.
  template <class Visit>
  Task<> walk(Visit visit);
  // The number of live members, without those in `without`, that hold a sound replica.
  std::size_t sound_besides(const std::vector<ServerId>& without, ChunkHandle handle, const Chunk& chunk) const;
  // Another member has a replica, perhaps an old or doubtful one, or is away and may have one.
  bool may_be_besides(ServerId server, ChunkHandle handle, const Chunk& chunk) const;
  void describe_server(ServerId server, std::vector<std::string>& lines) const;

  // Set once.
  const MasterState& state_;
  Journal& journal_;
  ServerTable& servers_;
  const ChunkPlacer& placer_;
  const RepairLoop& repair_;
  const BalanceLoop& balance_;
  DecisionLog& decisions_;
  ChunkCensus& census_;
  SpaceOutlook& outlook_;
  LackingChunks lacking_;
  bus::Endpoint* endpoint_ = nullptr;
  VersionWatch* versions_ = nullptr;
  CheckHosts check_masters_;
};

}  // namespace gfs::master
