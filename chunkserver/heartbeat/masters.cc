// The part of HeartbeatLoop that stays in contact with the Raft followers, and handles a change of leader.
#include <algorithm>
#include <tuple>

#include "base/log.h"
#include "chunkserver/heartbeat/heartbeat_loop.h"

namespace gfs::chunkserver {

namespace {

constexpr std::size_t kMastersMax = 32;
constexpr std::size_t kAddressMax = 256;

}  // namespace

void HeartbeatLoop::learn(const std::vector<std::string>& addresses) {
  for (const std::string& one : addresses) {
    const bool sound = one.size() <= kAddressMax && one.find("://") != std::string::npos;
    if (sound && settings_.masters.size() < kMastersMax &&
        std::ranges::find(settings_.masters, one) == settings_.masters.end())
      settings_.masters.push_back(one);
  }
}

void HeartbeatLoop::turn_to(const bus::Address& address) {
  learn({address});
  const auto found = std::ranges::find(settings_.masters, address);
  if (found == settings_.masters.end()) return move_on();
  at_ = static_cast<std::size_t>(found - settings_.masters.begin());
}

Task<> HeartbeatLoop::attend(bus::Address master) {
  bus::AttendMaster ask{registration(), heartbeat()};
  // No leader has checked this process yet, so no master may take its session over. It still counts as a witness.
  if (!ever_registered_) ask.server.session = {};
  bus::CallOptions options;
  options.deadline = beat_time_.get();
  bus::AttendMaster::Reply reply = co_await endpoint_.call(bus::Peer::at(std::move(master)), std::move(ask), options);
  learn(reply.masters);
}

Task<> HeartbeatLoop::attend() {
  while (true) {
    co_await endpoint_.executor().sleep(interval_);
    if (identity_.cluster.nil()) continue;
    std::vector<Task<>> all;
    for (std::size_t i = 0; i < settings_.masters.size(); ++i) {
      if (i != at_) all.push_back(attend(settings_.masters[i]));
    }
    (void)co_await all_of(std::move(all));
  }
}

Task<bus::Done> HeartbeatLoop::leader_changed(bus::LeaderChanged news, bus::Caller caller) {
  const bus::LogPosition& seen = memory_.seen();
  const bool newer = std::tie(news.epoch, news.term) > std::tie(seen.epoch, seen.term);
  if (!ever_registered_ || !newer || !caller.peer.dialled()) co_return bus::Done{};
  // The same master was re-elected, and lost its knowledge of this server's chunks in between.
  if (caller.peer == master()) {
    report_due_ = true;
    co_return bus::Done{};
  }
  log::info("leader_changed", {{"master", caller.peer.address}, {"term", news.term}});
  turn_to(caller.peer.address);
  accepted_ = registered_ = taken_over_ = report_due_ = true;
  if (interrupt_) interrupt_();
  co_return bus::Done{};
}

}  // namespace gfs::chunkserver
