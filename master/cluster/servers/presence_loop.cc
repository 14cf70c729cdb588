#include "master/cluster/servers/presence_loop.h"

#include <vector>

#include "base/log.h"
#include "base/runtime/chores.h"

namespace gfs::master {

namespace {

constexpr Duration kTick = 500ms;

}  // namespace

Task<> PresenceLoop::run() {
  while (true) {
    co_await sleep_for_chore(executor_, kTick);
    Result<> looked = co_await look().outcome();
    if (!looked) log::write_limited(log::Level::warn, "presence_not_noted", {{"why", looked.error().text()}});
  }
}

Task<> PresenceLoop::look() {
  servers_.note_tick(executor_.now());
  std::vector<NoteServerOp> changes;
  for (const auto& [id, server] : servers_.all()) {
    const std::string_view now = servers_.state(id, executor_.now());
    if (now == "suspect") {
      // After a restart the master knows servers from the log only, and gives them time to send a heartbeat.
      if (!heard_.erase(id) || !suspects_.insert(id).second) continue;
      bus::Event event;
      event.kind = "server.suspect";
      event.server = id;
      notice_(std::move(event));
      continue;
    }
    suspects_.erase(id);
    if (now == "up") heard_.insert(id);
    // The next leader then waits for a refused server even if it is being restarted during the election.
    const bool has_left = now == "left" || now == "maint";
    const Presence presence = now == "lost" ? Presence::lost : has_left ? Presence::left : Presence::heard;
    if (state_.presence(id) != presence) changes.push_back({id, presence});
  }
  for (const NoteServerOp& one : changes) (void)co_await journal_.commit(one);
}

}  // namespace gfs::master
