// The counters of each key are bounded, and give correct rates even if a node forgets a key between two samples.
#include "bus/monitoring/key_usage.h"

#include <gtest/gtest.h>

#include "bus/monitoring/rates.h"

namespace gfs::bus {
namespace {

AskCounts::Reply usage_at(KeyUsage& usage, Duration time) {
  return {.run = 1, .counted_ms = to_ms(time), .keys = usage.report(Instant(time))};
}

TEST(KeyUsage, RatesAreSummedOverNodesWithoutIdleKeys) {
  Rates rates;
  for (KeyUsage& node : std::vector<KeyUsage>(3)) {
    node.add("idle", {1, 1, 1}, Instant(1s));
    node.add("yard", {5, 5, 5}, Instant(1s));
    const AskCounts::Reply before = usage_at(node, 1s);
    node.add("yard", {2, 20, 200}, Instant(2s));
    rates.add(before, usage_at(node, 3s));
  }
  ASSERT_EQ(rates.by_key.size(), 1U);
  const Rates::Key& yard = rates.by_key.at("yard");
  EXPECT_EQ(std::tuple(yard.requests, yard.received, yard.sent), std::tuple(3, 30, 300));
}

TEST(KeyUsage, AnEvictedKeyCountsFromZero) {
  KeyUsage usage;
  usage.add("yard", {.requests = 5}, Instant(1s));
  const AskCounts::Reply before = usage_at(usage, 1s);
  for (std::size_t i = 0; i < KeyUsage::kNamesMax; ++i) usage.add(std::to_string(i), {.requests = 1}, Instant(2s));
  usage.add("yard", {.requests = 8}, Instant(3s));
  Rates rates;
  rates.add(before, usage_at(usage, 3s));
  EXPECT_EQ(rates.by_key.size(), KeyUsage::kNamesMax);
  EXPECT_EQ(rates.by_key.at("yard").requests, 4);
  EXPECT_EQ(usage_at(usage, 2s + KeyUsage::kIdleMax).keys.size(), 1U);
}

TEST(KeyUsage, ManyRequestsRankAsHighAsManyBytes) {
  Rates rates;
  rates.by_key = {{"camera", {10, 1e6, 0}}, {"crawler", {900, 1e3, 1e3}}, {"viewer", {5, 0, 5e6}}};
  std::string order;
  for (const auto& [name, load] : rates.busiest_keys()) order += name + " ";
  EXPECT_EQ(order, "crawler viewer camera ");
}

}  // namespace
}  // namespace gfs::bus
