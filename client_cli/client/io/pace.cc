#include "client_cli/client/io/pace.h"

#include <algorithm>
#include <bit>

#include "base/mutant.h"

namespace gfs::client {

namespace {

constexpr Duration kWindowValid = 10s;
constexpr Duration kSmallWindowValid = 5min;  // it cannot overload anything, and a slow link needs its small pieces
// The round trips that a window should cover on a long link. A write passes the chain, the primary and the secondaries,
// and a new chunk has to be located and activated first.
constexpr int kReadRoundTrips = 4, kWriteRoundTrips = 12;
constexpr int kPieceRoundTrips = 4;
constexpr Duration kCoveredMax = 500ms;

constexpr std::uint64_t kQuickPiece = 256 << 10;
constexpr Duration kQuickPieceTime = 50ms, kQuickValid = 1h;
// A server forwards only whole pieces, so it takes several to keep all hops of a chain busy. Its writers share them.
constexpr std::uint64_t kPipelinePieces = 4;
constexpr std::uint64_t kDiskPieceMin = 256 << 10;  // from this size on, servers use direct I/O

bool is_stuck([[maybe_unused]] const SharedWindows::Direction& shared) {
  return MUTANT("window_never_reopens") && shared.measured != 0 && shared.measured < kBlockSize;
}

}  // namespace

Pace::Pace(For purpose, std::uint64_t most, SharedWindows& shared)
    : writes_(purpose == For::writes),
      most_(most),
      widest_(std::max(kGrowthMax * most, 2 * kPipelinePieces * kFragmentMax)),
      spare_(shared.spare),
      shared_(writes_ ? shared.writes : shared.reads),
      network_(widest_, widest_),
      disk_(widest_, widest_),
      limit_(most) {}

void Pace::resume(Instant now) {
  if (in_flight_ > 0 || now < valid_until_ || MUTANT("no_flow_control")) return;
  const bool measured = now < shared_.valid_until || is_stuck(shared_);
  const std::uint64_t first = writes_ ? kFirstWrites : kFragmentMax;
  unmeasured_ = !measured;
  network_ = {measured ? shared_.measured / (shared_.files + 1) : first, widest_};
  disk_ = {widest_, widest_};
  load_ = {};
  congested_ = false;
}

std::uint64_t Pace::window() const {
  return std::min({network_.size(), disk_.size(), limit_, load_.window == 0 ? limit_ : load_.window});
}

std::uint64_t Pace::piece() const {
  if (unmeasured_) return network_.size();
  const std::uint64_t writers = std::max<std::uint64_t>(load_.writers, 1);
  const std::uint64_t for_network = network_.size() / std::max<std::uint64_t>(kPipelinePieces / writers, 2);
  const std::uint64_t for_disk = std::max({disk_.size(), kPipelinePieces * kFragmentMax / writers, kDiskPieceMin});
  const std::uint64_t for_staging = load_.window == 0 ? kFragmentMax : load_.window;
  // Half a block costs more headers, which pays only if it halves the queue of many writers.
  const std::uint64_t least = writers > 1 ? bus::AdaptiveWindow::kLeast : kBlockSize;
  return std::bit_floor(std::clamp(std::min({for_network, for_disk, for_staging}), least, kFragmentMax));
}

std::uint64_t Pace::piece_of(std::uint64_t rest) const {
  const bool whole = in_flight_ == 0 && !congested_ && rest <= 2 * kFirstWrites && !needs_reservation(rest);
  return whole ? kFragmentMax : piece();
}

std::uint64_t Pace::begin(std::uint64_t size) {
  if (in_flight_ == 0) ++shared_.files;
  return in_flight_ += size;
}

void Pace::end(std::uint64_t size) {
  in_flight_ -= size;
  if (in_flight_ > 0) return;
  --shared_.files;
  set_limit(most_);
}

void Pace::note(const bus::AdaptiveWindow::Sample& sample, const Completion& completion, Instant now) {
  if (sample.volume < bus::AdaptiveWindow::kLeast || MUTANT("no_flow_control") || is_stuck(shared_)) return;
  load_ = completion.load;
  unmeasured_ = false;
  const Duration at_disk = from_us(std::min(load_.disk_us, to_us(sample.took)));
  if (sample.took - at_disk >
      kQuickPieceTime * static_cast<std::int64_t>(std::max<std::uint64_t>(sample.volume / kQuickPiece, 1))) {
    shared_.quick_until = {};
  } else if (sample.volume >= kQuickPiece) {
    shared_.quick_until = now + kQuickValid;
  }
  const Duration round_trip = std::max(completion.round_trip, from_us(load_.round_trip_us));
  const Duration target = kNetworkTime + kPieceRoundTrips * round_trip;
  const std::uint64_t unit = completion.atomic ? std::max(sample.size, kBlockSize) : kBlockSize;
  network_.note({sample.size, sample.volume, sample.took - at_disk}, target,
                kPipelinePieces * unit / std::max<std::uint64_t>(load_.writers, 1));
  disk_.note({sample.size, sample.volume, at_disk}, kDiskTime);
  congested_ = sample.took - at_disk > target / 2 && piece() < kFragmentMax;

  const Duration covered = (writes_ ? kWriteRoundTrips : kReadRoundTrips) * round_trip;
  const std::uint64_t wanted = std::clamp(sample.carried_in(std::min(covered, kCoveredMax)), most_, kGrowthMax * most_);
  set_limit(std::clamp(wanted, limit_ - std::min(limit_, sample.size), limit_ + sample.size));

  valid_until_ = now + kWindowValid;
  shared_.measured = network_.size() * shared_.files;
  shared_.valid_until = writes_ && shared_.measured <= kFirstWrites ? now + kSmallWindowValid : valid_until_;
}

void Pace::set_limit(std::uint64_t wanted) {
  spare_ += limit_ - most_;
  limit_ = std::min(wanted, most_ + spare_);
  spare_ -= limit_ - most_;
}

}  // namespace gfs::client
