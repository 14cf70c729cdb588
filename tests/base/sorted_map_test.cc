// SortedMap behaves like std::map, whatever the order of insertions and removals.
#include "base/sorted_map.h"

#include <gtest/gtest.h>

#include "base/random.h"

namespace gfs {
namespace {

using NumberRows = std::vector<std::pair<std::uint64_t, std::uint64_t>>;

NumberRows rows_after(const SortedMap<std::uint64_t, std::uint64_t>& map, std::uint64_t after) {
  NumberRows rows;
  map.walk(after, [&rows](std::uint64_t key, std::uint64_t value) {
    rows.emplace_back(key, value);
    return true;
  });
  return rows;
}

TEST(SortedMap, AgreesWithAStandardMap) {
  Random random(1);
  SortedMap<std::uint64_t, std::uint64_t> map;
  std::map<std::uint64_t, std::uint64_t> model;
  for (std::uint64_t step = 1; step <= 40'000; ++step) {
    const std::uint64_t key = step % 7 == 0 ? step : random.between(1, 3000);
    const bool is_shrinking = step / 10'000 % 2 == 1;
    if (random.chance(is_shrinking ? 0.9 : 0.2)) {
      map.erase(key);
      model.erase(key);
    } else {
      map[key] = model[key] = step;
    }
    ASSERT_EQ(map.contains(key), model.contains(key));
    if (step % 2500 != 0) continue;
    const auto is_in_a_range = [key](const auto& row) { return row.first / 500 == key / 500; };
    EXPECT_FALSE(map.erase_some({}, SIZE_MAX, is_in_a_range));
    std::erase_if(model, is_in_a_range);
    ASSERT_EQ(map.size(), model.size());
    ASSERT_EQ(rows_after(map, 0), NumberRows(model.begin(), model.end()));
    ASSERT_EQ(rows_after(map, 1500), NumberRows(model.upper_bound(1500), model.end()));
  }
}

TEST(SortedMap, ErasesInBoundedSteps) {
  SortedMap<int, int> map;
  for (int key = 0; key < 10'000; ++key) map[key] = key;
  for (std::optional<int> from = 0; from;) {
    const std::size_t before = map.size();
    from = map.erase_some(*from, 500, [](const auto& row) { return row.first % 1000 != 0; });
    EXPECT_LT(before - map.size(), 700U);
  }
  EXPECT_EQ(map.size(), 10U);
}

}  // namespace
}  // namespace gfs
