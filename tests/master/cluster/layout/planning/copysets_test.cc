// New chunks use few sets of servers, and still give each server its share and enough partners.
#include "master/cluster/layout/planning/copysets.h"

#include <gtest/gtest.h>

#include <deque>

namespace gfs::master {
namespace {

struct CopysetsTest : testing::Test {
  static constexpr int kChunks = 10'000;

  void add(int count, std::uint64_t gib, std::uint64_t percent_free = 100, std::size_t racks = 1000) {
    for (int i = 0; i < count; ++i)
      site.push_back(
          {ServerId::random(random), std::to_string(site.size() % racks), gib << 30, (gib << 30) / 100 * percent_free});
  }
  // Each call is another leader.
  void place_all(std::ptrdiff_t down = 0) {
    Copysets family(3);
    family.update(site);
    std::deque<ServerId> receiving;
    for (int i = 0; i < kChunks; ++i) {
      const std::vector<ServerId> chosen = family.choose({site.begin() + down, site.end()}, 64 << 20, random);
      ASSERT_EQ(sets.emplace(chosen.begin(), chosen.end()).first->size(), 3u);
      for (const ServerId server : chosen) {
        shares[server] += 1.0 / (3 * kChunks);
        partners[server].insert(chosen.begin(), chosen.end());
        ++std::ranges::find(site, server, &Candidate::server)->streams;
        receiving.push_back(server);
        if (receiving.size() <= 3 * other_writers) continue;
        --std::ranges::find(site, receiving.front(), &Candidate::server)->streams;
        receiving.pop_front();
      }
    }
  }

  Random random{1};
  std::size_t other_writers = 0;
  std::vector<Candidate> site;
  std::set<std::set<ServerId>> sets;
  std::map<ServerId, double> shares;
  std::map<ServerId, std::set<ServerId>> partners;
};

TEST_F(CopysetsTest, FiftyUnequalServersUseFewTriples) {
  add(20, 250);
  add(20, 1000);
  add(10, 2500);
  place_all();
  for (const Candidate& one : site) {
    EXPECT_GE(partners[one.server].size() - 1, 8u);
    EXPECT_NEAR(shares[one.server] * 50'000 / static_cast<double>(one.capacity >> 30), 1, 0.25);
  }
  place_all(5);
  EXPECT_LE(sets.size(), 19'600u / 50);
}

TEST_F(CopysetsTest, ANewServerChangesFewSets) {
  add(49, 1000);
  place_all();
  add(1, 1000);
  place_all();
  EXPECT_LE(sets.size(), 19'600u / 50);
}

TEST_F(CopysetsTest, SmallDisksOfASmallSiteGetTheirShare) {
  add(3, 64);
  add(3, 1024);
  place_all();
  EXPECT_NEAR(shares[site[0].server], 1.0 / 51, 0.003);
}

TEST_F(CopysetsTest, ConcurrentWritersDoNotFillSmallDisks) {
  add(2, 64);
  add(3, 1000);
  add(1, 8000);
  other_writers = 11;
  place_all();
  EXPECT_NEAR(shares[site[0].server] / shares[site[2].server], 0.064, 0.02);
}

TEST_F(CopysetsTest, AnEmptyServerIsNotOverrun) {
  add(19, 1000, 5);
  add(1, 1000);
  place_all();
  EXPECT_GT(shares[site.back().server], 1.5 / 20);
  EXPECT_LT(shares[site.back().server], 2.2 / 20);
}

TEST_F(CopysetsTest, RacksComeBeforeShares) {
  for (const int count : {7, 30}) {
    add(count, 1000, 100, 3);
    place_all();
  }
  for (const std::set<ServerId>& set : sets) {
    std::set<std::string> racks;
    for (const ServerId server : set) racks.insert(std::ranges::find(site, server, &Candidate::server)->rack);
    EXPECT_EQ(racks.size(), 3u);
  }
}

}  // namespace
}  // namespace gfs::master
