// The vote file: a torn first write means a single master, and a damaged file of a group member is rejected.
#include "master/log/consensus/vote_file.h"

#include <gtest/gtest.h>

#include "base/log.h"
#include "tests/sim/environment/sim_disk.h"

namespace gfs::master {
namespace {

class VoteFileTest : public testing::Test {
 protected:
  VoteFileTest() {
    log::set_level(log::Level::off);
    cluster.bytes[0] = 7;
    disk = platter.mount(world);
    place.self = MasterId{1};
    place.vote = {3, place.self};
  }
  // What a power cut leaves of the first save.
  void leave(const std::string& bytes) {
    auto write = [](Disk& to, std::string text) -> Task<> {
      std::shared_ptr<File> file = co_await to.open("vote", Disk::Mode::write);
      co_await file->write(0, Bytes::of(std::move(text)));
    };
    ASSERT_TRUE(world.run(write(*disk, bytes)));
  }

  SimExecutor world;
  SimDisk platter{world, 1};
  std::unique_ptr<Disk> disk;
  ClusterId cluster;
  GroupPlace place;
};

TEST_F(VoteFileTest, FirstVoteCutShortLeavesAMasterThatIsAloneAndCanVote) {
  for (const std::string& left : {std::string(), std::string(8192, '\0'), std::string(100, 'x')}) {
    leave(left);
    VoteFile votes(*disk);
    Result<std::optional<GroupPlace>> before = world.run(votes.load(cluster, false));
    ASSERT_TRUE(before);
    EXPECT_EQ(*before, std::nullopt);
    ASSERT_TRUE(world.run(votes.save(cluster, place)));

    VoteFile again(*disk);
    Result<std::optional<GroupPlace>> after = world.run(again.load(cluster, true));
    ASSERT_TRUE(after);
    ASSERT_TRUE(*after);
    EXPECT_EQ((*after)->self, place.self);
    ASSERT_TRUE(world.run(again.remove()));
  }
}

TEST_F(VoteFileTest, MemberWhoseVoteIsDamagedIsRefused) {
  leave(std::string(100, 'x'));
  VoteFile votes(*disk);
  Result<std::optional<GroupPlace>> loaded = world.run(votes.load(cluster, true));
  ASSERT_FALSE(loaded);
  EXPECT_EQ(loaded.error().code, Code::corrupt);
}

}  // namespace
}  // namespace gfs::master
