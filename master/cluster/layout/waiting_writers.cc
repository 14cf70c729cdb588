#include "master/cluster/layout/waiting_writers.h"

#include <algorithm>

namespace gfs::master {

namespace {

constexpr Duration kWriteTimeMax = 10s, kYieldMax = 60s;
constexpr Duration kYieldPoll = 100ms, kTurnSweepEvery = 1s;

}  // namespace

WaitingWriters::Request::Request(WaitingWriters& writers, InodeId file)
    : writers_(writers), number_(++writers.last_number_), began_(writers.executor_.now()) {
  writers_.turns_[number_].file = file;
  if (began_ < writers_.next_sweep_) return;
  std::erase_if(writers_.turns_, [this](const auto& turn) { return turn.second.end <= began_; });
  writers_.next_sweep_ = began_ + kTurnSweepEvery;
}

WaitingWriters::Request::~Request() {
  const Instant now = writers_.executor_.now();
  writers_.turns_[number_].end = now + std::min(now - began_, kWriteTimeMax);
}

Task<> WaitingWriters::yield_to(InodeId head) {
  const std::uint64_t last = last_number_;
  const Instant until = executor_.now() + kYieldMax;
  const auto is_running = [&](const auto& turn) {
    return turn.first <= last && executor_.now() < turn.second.end && names_.is_within(turn.second.file, head);
  };
  while (executor_.now() < until && std::ranges::any_of(turns_, is_running)) co_await executor_.sleep(kYieldPoll);
}

}  // namespace gfs::master
