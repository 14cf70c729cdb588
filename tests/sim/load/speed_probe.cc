#include "tests/sim/load/speed_probe.h"

#include <fmt/format.h>

#include <algorithm>

#include "tests/sim/load/extents.h"

namespace gfs::sim {

namespace {

constexpr unsigned kProbeTurns = 4;
constexpr unsigned kSmallOperationsPerTurn = 3;

}  // namespace

SpeedProbe::SpeedProbe(Executor& clock, std::vector<client::Filesystem*> clients, std::uint64_t write_rate)
    : clock_(clock),
      clients_(std::move(clients)),
      large_size_(std::clamp<std::uint64_t>(write_rate / 2, 300'000, 4 << 20)) {}

Task<ClientSpeed> SpeedProbe::measure() {
  Duration small{}, large{};
  for (unsigned turn = 0; turn < kProbeTurns; ++turn) {
    client::Filesystem& filesystem = *clients_[turn % clients_.size()];
    const Instant began = clock_.now();
    const std::shared_ptr<client::Appender> appender = co_await filesystem.open_appender("/probe");
    (void)co_await appender->append(Bytes::of("record"));
    co_await appender->close();
    co_await store_and_read(filesystem, 10'000);
    const Instant middle = clock_.now();
    co_await store_and_read(filesystem, large_size_);
    small += middle - began;
    large += clock_.now() - middle;
    co_await clock_.sleep(500ms);
  }
  co_return ClientSpeed{small / (kProbeTurns * kSmallOperationsPerTurn),
                        static_cast<double>(2 * large_size_ * kProbeTurns) / to_seconds(large)};
}

Task<ClientSpeed> SpeedProbe::wait_for(ClientSpeed former) {
  for (const Instant end = clock_.now() + kSpeedReturnsWithin;; co_await clock_.sleep(3s)) {
    const bool last = clock_.now() >= end;
    const ClientSpeed speed = co_await measure();
    if (last || check_recovery(former, speed).empty()) co_return speed;
  }
}

Task<> SpeedProbe::store_and_read(client::Filesystem& filesystem, std::uint64_t size) {
  ++files_;
  const Extent file{.path = fmt::format("/probe{}", files_), .size = size, .pattern = files_};
  co_await upload_file(filesystem, file);
  co_await download_file(filesystem, file);
}

}  // namespace gfs::sim
