// Which address of a host is used, and when its name is resolved again. Uses virtual time and a fake name service.
#include "bus/names/host_cache.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>

#include "base/log.h"
#include "tests/bus/names/fake_names.h"
#include "tests/sim/environment/sim_executor.h"

namespace gfs::bus {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class HostCacheTest : public testing::Test {
 protected:
  HostCacheTest() { log::set_level(log::Level::off); }

  Result<HostNumbers> find(const std::string& host) {
    std::optional<Result<HostNumbers>> found;
    cache.find(host, [&found](const Result<HostNumbers>& answer) { found = answer; });
    EXPECT_FALSE(found) << "never inside the call";
    if (!clock.run_until([&found] { return found.has_value(); }, 1s)) return fail(Code::deadline, "nobody answered");
    return *found;
  }

  SimExecutor clock;
  FakeNames names;
  HostCache cache{clock, names};
};

TEST_F(HostCacheTest, ASilentNameKeepsItsLastGoodAddress) {
  names.table["pi3"] = {"10.0.0.3"};
  EXPECT_THAT(cache.known("pi3"), IsEmpty());
  EXPECT_THAT(find("pi3").value(), ElementsAre("10.0.0.3"));
  names.silent.insert("pi3");
  for (int hour = 0; hour < 100; ++hour) {
    clock.run_for(1h);
    cache.note_failed("pi3");
    EXPECT_THAT(cache.known("pi3"), ElementsAre("10.0.0.3"));
  }
  EXPECT_EQ(names.asked["pi3"], 2) << "one question at a time";
}

TEST_F(HostCacheTest, AnErrorDoesNotReplaceAnAddress) {
  names.table["pi3"] = {"10.0.0.3"};
  EXPECT_TRUE(find("pi3"));
  names.table.clear();
  clock.run_for(HostCache::kFresh);
  cache.note_failed("pi3");
  clock.run_for(1s);
  EXPECT_THAT(cache.known("pi3"), ElementsAre("10.0.0.3"));
}

TEST_F(HostCacheTest, AnUnknownHostIsAskedForWithGrowingPauses) {
  for (int i = 0; i < 3600; ++i) {
    const Result<HostNumbers> found = find("nosuchhost");
    EXPECT_THAT(found.error().message, HasSubstr("unknown host nosuchhost"));
    clock.run_for(100ms);
  }
  EXPECT_GE(names.asked["nosuchhost"], 30);
  EXPECT_LE(names.asked["nosuchhost"], 45) << "in six minutes";
  names.table["nosuchhost"] = {"10.0.0.9"};
  clock.run_for(HostCache::kPauseMax);
  EXPECT_THAT(find("nosuchhost").value(), ElementsAre("10.0.0.9"));
}

TEST_F(HostCacheTest, ANewAddressIsFoundWhenTheOldOneFails) {
  std::vector<std::string> changes;
  cache.on_change([&](const std::string& host) { changes.push_back(host + " " + cache.known(host).front()); });
  names.table["pi3"] = {"10.0.0.3"};
  EXPECT_TRUE(find("pi3"));
  cache.note_connected("pi3", "10.0.0.3");
  names.table["pi3"] = {"10.0.0.7"};
  clock.run_for(1s);
  EXPECT_THAT(cache.known("pi3"), ElementsAre("10.0.0.3"));
  EXPECT_EQ(names.asked["pi3"], 1) << "an address that works is not doubted";
  cache.note_failed("pi3");
  clock.run_for(1ms);
  EXPECT_THAT(cache.known("pi3"), ElementsAre("10.0.0.7"));
  EXPECT_THAT(changes, ElementsAre("pi3 10.0.0.3", "pi3 10.0.0.7"));
}

TEST_F(HostCacheTest, AnOldAnswerIsAskedForAgainWhileItIsUsed) {
  names.table["pi3"] = {"10.0.0.3"};
  EXPECT_TRUE(find("pi3"));
  names.table["pi3"] = {"10.0.0.7"};
  clock.run_for(HostCache::kFresh);
  EXPECT_THAT(cache.known("pi3"), ElementsAre("10.0.0.3"));
  clock.run_for(1ms);
  EXPECT_THAT(cache.known("pi3"), ElementsAre("10.0.0.7"));
}

TEST_F(HostCacheTest, TheAddressThatTookAConnectionComesFirst) {
  names.table["pi3"] = {"10.0.0.3", "fd00::3"};
  EXPECT_TRUE(find("pi3"));
  cache.note_connected("pi3", "fd00::3");
  EXPECT_THAT(cache.known("pi3"), ElementsAre("fd00::3", "10.0.0.3"));
  clock.run_for(HostCache::kFresh);
  (void)cache.known("pi3");
  clock.run_for(1ms);
  EXPECT_EQ(names.asked["pi3"], 2);
  EXPECT_THAT(cache.known("pi3"), ElementsAre("fd00::3", "10.0.0.3"));
}

TEST_F(HostCacheTest, ItRemembersAtMostItsLimit) {
  names.table["first"] = {"10.0.0.1"};
  EXPECT_TRUE(find("first"));
  for (std::size_t i = 0; i <= HostCache::kHostsMax; ++i) {
    clock.run_for(1us);
    (void)cache.known("host" + std::to_string(i));
  }
  EXPECT_THAT(cache.known("first"), IsEmpty());
  EXPECT_TRUE(find("first")) << "what was forgotten is asked for again";
}

}  // namespace
}  // namespace gfs::bus
