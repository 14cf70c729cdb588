#include "master/files/shadow/survivor.h"

namespace gfs::master {
namespace {

constexpr Duration kLeaderCheck = 1s;
constexpr int kChecksBeforeView = 4;          // an election is usually faster
constexpr std::uint64_t kViewedAtOnce = 256;  // log entries

// A checkpoint has no wall time, but the master's time is never ahead of it.
std::int64_t ms_since_last_op(const MasterState& state, WallMs wall) {
  return std::max<std::int64_t>(wall - (state.shown_time() > 0 ? state.shown_time() : state.last_time()), 0);
}

}  // namespace

Survivor::Survivor(bus::Endpoint& endpoint, const MasterState& state, const RecentLog& applied, const RaftDriver& group,
                   bus::Keyring* keys)
    : executor_(endpoint.executor()),
      state_(state),
      applied_(applied),
      group_(group),
      reads_(
          [this]() -> Result<const MasterState*> {
            if (view() == nullptr) return fail(Code::unavailable, "the group has a leader again");
            return view();
          },
          keys) {
  endpoint.serve_stale([&] { reads_.serve(endpoint); }, [this] { return behind_ms(); });
}

Task<> Survivor::run() {
  std::uint64_t last = group_.last_index();
  for (int checks = 0;;) {
    co_await executor_.sleep(kLeaderCheck);
    if (std::exchange(last, group_.last_index()) != group_.last_index() || !is_leaderless()) {
      checks = 0;
      view_.reset();
      led_ = executor_.now() - kLeaderCheck;
    } else if (!view_ && ++checks == kChecksBeforeView) {
      (void)co_await build_view().outcome();
    }
  }
}

Task<> Survivor::build_view() {
  auto view = std::make_unique<MasterState>(state_);
  view->observe(nullptr);
  view->on_attach({});
  view->watch(nullptr);
  const std::uint64_t last = group_.last_index();
  for (std::uint64_t index = applied_.last() + 1; index <= last; ++index) {
    const std::string* entry = group_.unapplied(index);
    if (entry == nullptr) co_return;  // a leader has changed the log
    if (!entry->empty()) view->apply(co_await decode_op(Bytes::of(*entry)), index);
    if (index % kViewedAtOnce == 0) co_await executor_.sleep(Duration::zero());
  }
  // The chunkservers check tickets against a clock that has run on since the last op.
  const std::chrono::milliseconds idle(ms_since_last_op(*view, executor_.wall_now()));
  view->start_clock(executor_.now() - idle, executor_.wall_now());
  view_ = std::move(view);
}

std::int64_t Survivor::behind_ms() const {
  if (view() == nullptr) return -1;
  return led_ ? to_ms(executor_.now() - *led_) : ms_since_last_op(*view_, executor_.wall_now());
}

}  // namespace gfs::master
