#include "master/cluster/layout/layout.h"

namespace gfs::master {

Layout::Layout(const MasterState& state, Journal& journal, ServerTable& servers, ServerProbe& probe,
               DecisionLog& decisions, bus::Endpoint& endpoint, const Settings& settings)
    : placer(state, journal, servers, decisions, endpoint,
             {settings.minimum_for_writing, settings.epoch, settings.room}),
      health(state, servers, placer, endpoint.executor(), {settings.suspect_after, settings.salvage_after}),
      orders(state, servers, health, endpoint, settings.lease),
      active(servers, endpoint.executor()),
      restores(state, servers, {.join_time = settings.lost_after, .wait_max = settings.salvage_after}),
      reconfigurer(state, journal, servers, decisions, placer, health, orders, active, reports, restores,
                   endpoint.executor()),
      failures(state, servers, probe, health, reports, reconfigurer, endpoint.executor()),
      activator(state, journal, servers, health, orders, active, reconfigurer, failures, restores, endpoint.executor(),
                settings.suspect_after),
      creator(state, placer, activator),
      freezer(state, active, activator, endpoint.executor()),
      copies(state, journal, servers, placer, reconfigurer, activator, endpoint),
      truncation(state, journal, servers, orders, active, activator, copies, freezer, endpoint,
                 {settings.epoch, settings.cut_max}),
      writers(state.names(), endpoint.executor()),
      purges(state, placer, endpoint.executor()),
      holes(state, journal, servers, orders, active, endpoint),
      state_(state),
      servers_(servers) {
  restores.start(endpoint.executor().now());
}

std::size_t Layout::records() const {
  return health.size() + active.size() + activator.size() + copies.size() + truncation.size() + servers_.holdings();
}

// The tables with a row for each chunk are swept in steps. A pause of a second would cost this master its leadership.
void Layout::tick() {
  purges.tick();
  constexpr std::size_t kSweptPerTick = 30'000, kDeadRecordsMax = 100'000;
  if ((sweeping_.empty() && records() <= sweep_above_) || restores.awaits_search()) return;
  auto gone = [this](ChunkHandle handle) {
    return !state_.chunks().has(handle) && !copies.has_reserved(handle) && !creator.is_preparing(handle);
  };
  if (sweeping_.empty()) {
    health.forget_if(gone);
    activator.forget_if(gone);
    truncation.forget_if(gone);
    copies.forget_unused();
    sweeping_[ServerId()] = {};
    for (const auto& [id, server] : servers_.all()) sweeping_[id] = {};
  }
  const std::size_t rows = kSweptPerTick / sweeping_.size() + 1;
  for (const auto& [id, from] : std::exchange(sweeping_, {})) {
    const std::optional<ChunkHandle> next =
        id.nil() ? active.forget_some(from, rows, gone) : servers_.forget(id, from, rows, gone);
    if (next) sweeping_[id] = *next;
  }
  sweep_above_ = records() + std::min(records(), kDeadRecordsMax) + 1024;
}

}  // namespace gfs::master
