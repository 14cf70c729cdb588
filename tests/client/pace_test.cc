// Pace: the bytes in flight over fast and slow connections.
#include "client_cli/client/io/pace.h"

#include <gtest/gtest.h>

#include <deque>

namespace gfs::client {
namespace {

constexpr std::uint64_t kMiB = 1 << 20;

// A connection that carries `rate` bytes a second, one piece after the other.
class Connection {
 public:
  Connection(Pace& pace, std::uint64_t rate, Duration round_trip = {})
      : pace_(pace), rate_(rate), round_trip_(round_trip) {}

  Duration took() const { return now_ - Instant{}; }
  std::uint64_t widest() const { return widest_; }

  // Behaves like a reader: fills the window, waits for the oldest piece, and repeats.
  void carry(std::uint64_t bytes) {
    while (bytes > 0 || !under_way_.empty()) {
      while (bytes > 0 && (under_way_.empty() || waiting_ + pace_.piece() <= pace_.window())) {
        const std::uint64_t size = std::min(bytes, pace_.piece());
        free_ = std::max(free_, now_ + 1ms) + Duration(1s) * size / rate_;
        under_way_.push_back({Pace::Leg(pace_, size), now_, free_ + round_trip_, size});
        waiting_ += size;
        bytes -= size;
      }
      Piece& first = under_way_.front();
      now_ = std::max(now_, first.there);
      first.leg.arrived({now_ - first.sent, round_trip_}, now_);
      widest_ = std::max(widest_, pace_.window());
      waiting_ -= first.size;
      under_way_.pop_front();
    }
  }

 private:
  struct Piece {
    Pace::Leg leg;
    Instant sent, there;
    std::uint64_t size;
  };

  Pace& pace_;
  const std::uint64_t rate_;
  const Duration round_trip_;
  std::uint64_t widest_ = 0;
  Instant now_{}, free_{};
  std::uint64_t waiting_ = 0;
  std::deque<Piece> under_way_;
};

TEST(PaceTest, AFastConnectionKeepsTheWholeWindow) {
  SharedWindows shared{.spare = 16 * kMiB};
  Pace pace(Pace::For::reads, 4 * kMiB, shared);
  EXPECT_EQ(pace.piece(), kMiB);
  Connection(pace, 100 * kMiB).carry(100 * kMiB);
  EXPECT_EQ(pace.window(), 4 * kMiB);
  EXPECT_EQ(pace.piece(), kMiB);
}

TEST(PaceTest, ASlowConnectionGetsAShortQueueAndAFewPieces) {
  for (const std::uint64_t rate : {kMiB, kMiB / 4, kMiB / 10}) {
    SharedWindows shared{.spare = 16 * kMiB};
    Pace pace(Pace::For::reads, 4 * kMiB, shared);
    Connection(pace, rate).carry(20 * kMiB);
    EXPECT_GE(pace.window(), 4 * kBlockSize) << rate;
    EXPECT_LE(pace.window(), rate / 5 + 4 * kBlockSize) << rate;
    EXPECT_GE(pace.piece(), kBlockSize);
    EXPECT_EQ(pace.piece() % kBlockSize, 0u);
  }
}

TEST(PaceTest, TheWindowGrowsAgainWithinAFewRounds) {
  SharedWindows shared{.spare = 16 * kMiB};
  Pace pace(Pace::For::reads, 4 * kMiB, shared);
  Connection(pace, kMiB / 10).carry(10 * kMiB);
  Connection(pace, 100 * kMiB).carry(8 * kMiB);
  EXPECT_EQ(pace.window(), 4 * kMiB);
}

TEST(PaceTest, TheWindowFillsALongLinkAndIsReturnedAfterwards) {
  SharedWindows shared{.spare = 16 * kMiB};
  Pace pace(Pace::For::reads, 4 * kMiB, shared);
  Connection connection(pace, 100 * kMiB, 80ms);
  connection.carry(1000 * kMiB);
  EXPECT_LT(connection.took(), 11s);
  EXPECT_EQ(connection.widest(), 12 * kMiB);
  EXPECT_EQ(pace.window(), 4 * kMiB);
  EXPECT_EQ(shared.spare, 16 * kMiB);
}

TEST(PaceTest, TheWindowGrowsOnlyAsFarAsTheLinkAndTheBudgetAllow) {
  SharedWindows shared{.spare = kMiB};
  Pace pace(Pace::For::reads, 4 * kMiB, shared);
  Connection slow(pace, 20 * kMiB, 20ms);
  slow.carry(100 * kMiB);
  EXPECT_EQ(slow.widest(), 4 * kMiB);
  Connection fast(pace, 100 * kMiB, 80ms);
  fast.carry(100 * kMiB);
  EXPECT_EQ(fast.widest(), 5 * kMiB);
}

TEST(PaceTest, ASmallReadFromASlowDiskChangesNothing) {
  SharedWindows shared{.spare = 16 * kMiB};
  Pace pace(Pace::For::reads, 4 * kMiB, shared);
  const Instant begun{};
  Pace::Leg(pace, 4096).arrived({3s}, begun + 3s);
  EXPECT_EQ(pace.window(), 4 * kMiB);
}

// Completes one piece of a full window, many times.
void repeat(Pace& pace, const Pace::Completion& completion) {
  for (int i = 0; i < 30; ++i) {
    const Pace::Leg earlier(pace, std::max(pace.window(), pace.piece() + 1) - pace.piece());
    Pace::Leg(pace, pace.piece()).arrived(completion, {});
  }
}

TEST(PaceTest, ASlowDiskShrinksTheWindowButNotThePieces) {
  SharedWindows shared;
  Pace pace(Pace::For::writes, 8 * kMiB, shared);
  repeat(pace, {2s, {}, {.disk_us = 1'999'000, .writers = 1}});
  EXPECT_LE(pace.window(), kMiB);
  EXPECT_EQ(pace.piece(), kMiB);
  EXPECT_FALSE(pace.is_congested());
}

TEST(PaceTest, ManyWritersOnAFullLinkSendOneSmallPieceEach) {
  SharedWindows shared;
  Pace pace(Pace::For::writes, 8 * kMiB, shared);
  repeat(pace, {400ms, {}, {.writers = 64}});
  EXPECT_EQ(pace.window(), kBlockSize / 2);
  EXPECT_TRUE(pace.is_congested());
  EXPECT_TRUE(pace.has_room(kMiB)) << "an atomic write is never held back for its size";
}

TEST(PaceTest, AWriterStaysWithinItsShareOfTheStagingArea) {
  SharedWindows shared;
  Pace pace(Pace::For::writes, 8 * kMiB, shared);
  repeat(pace, {1ms, {}, {.writers = 32, .window = kMiB / 2}});
  EXPECT_EQ(pace.window(), kMiB / 2);
  EXPECT_EQ(pace.piece(), kMiB / 2);
}

TEST(PaceTest, OnlyAPieceFarBeyondTheWindowNeedsAReservation) {
  SharedWindows shared;
  Pace pace(Pace::For::writes, 8 * kMiB, shared);
  pace.resume({});
  EXPECT_GE(pace.piece_of(300'000), 300'000U) << "a photo takes one request";
  EXPECT_FALSE(pace.needs_reservation(300'000));
  EXPECT_TRUE(pace.needs_reservation(kMiB));
  repeat(pace, {1ms});
  EXPECT_FALSE(pace.needs_reservation(kMiB));
}

TEST(PaceTest, ANewFileStartsWithARecentMeasurement) {
  SharedWindows shared;
  Pace first(Pace::For::writes, 8 * kMiB, shared), second(Pace::For::writes, 8 * kMiB, shared);
  first.resume({});
  EXPECT_EQ(first.window(), Pace::kFirstWrites);
  repeat(first, {1ms});
  second.resume(Instant{1s});
  EXPECT_EQ(second.window(), 8 * kMiB);
  second.resume(Instant{1min});
  EXPECT_EQ(second.window(), Pace::kFirstWrites);
}

}  // namespace
}  // namespace gfs::client
