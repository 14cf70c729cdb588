// The choice of the base of a new version, as a table; and how much of a replica may be read.
#include "chunkserver/replica/reconcile.h"

#include <gtest/gtest.h>

#include "chunkserver/replica/commit_marks.h"

namespace gfs::chunkserver {
namespace {

struct Held {
  std::uint64_t version = 0, serial = 0;
  bool joining = false, suspect = false, damaged = false;
};

struct Row {
  const char* name;
  std::vector<Held> members;
  bool salvage = false;
  int base = -1;  // -1: none
  Code code = Code::ok;
};

TEST(Reconcile, AtTheSamePositionOnlyAMajorityWins) {
  const auto of = [](std::uint64_t length) { return MemberState{false, true, {Version{5}, Serial{3}, length}}; };
  EXPECT_EQ(choose_base({of(1), of(2), of(2)}, false).value(), 1u);
  EXPECT_EQ(choose_base({of(3), of(2), of(2)}, false).value(), 1u);
  for (const auto& tie : {choose_base({of(1), of(2)}, false), choose_base({of(1), of(2), of(3)}, false)}) {
    ASSERT_FALSE(tie);
    EXPECT_EQ(tie.error().code, Code::refused);
  }
}

TEST(Reconcile, OnlyATruncationGoesBelowTheSyncedLength) {
  const auto of = [](std::uint64_t serial, std::uint64_t length, bool joining = false) {
    return MemberState{joining, true, {Version{5}, Serial{serial}, length}};
  };
  EXPECT_EQ(choose_base({of(3, 10), of(4, 20, true)}, false, 20).value(), 1u);
  EXPECT_EQ(choose_base({of(3, 10), of(4, 20, true)}, false, 10).value(), 0u);
  EXPECT_EQ(choose_base({of(5, 10), of(4, 20)}, false, 20).value(), 0u);
  EXPECT_FALSE(choose_base({of(4, 10), of(4, 10), of(4, 20)}, false, 20));
  MemberState damaged = of(5, 20);
  damaged.state.damaged = true;
  EXPECT_EQ(choose_base({of(4, 10), of(4, 10), damaged}, false, 20).value(), 0u);
}

TEST(Reconcile, OnlyIntactJournalsConfirmAHoleAtTheEnd) {
  MemberState intact{false, true, {Version{5}, Serial{3}, 10}};
  intact.state.suspect = true;
  const MemberState damaged{false, true, intact.state, 0, true}, longer{false, true, intact.state, 20, true};
  EXPECT_TRUE(choose_base({damaged, damaged, damaged}, true, 10));
  EXPECT_FALSE(choose_base({damaged, damaged, damaged}, true, 20));
  EXPECT_TRUE(choose_base({damaged, intact}, true, 20));
  EXPECT_FALSE(choose_base({longer, intact}, true, 20));
  EXPECT_TRUE(choose_base({longer, intact, intact}, true, 20));
}

TEST(Reconcile, MostAdvancedMemberThatCountsIsTheBase) {
  const std::vector<Row> rows = {
      {"all equal: the first", {{5, 3}, {5, 3}, {5, 3}}, false, 0},
      {"the higher serial", {{5, 3}, {5, 4}, {5, 2}}, false, 1},
      {"a version that was never active, but adopted by one", {{5, 9}, {6, 0}}, false, 1},
      {"I09: a joining member is never the base", {{5, 3}, {6, 9, true}}, false, 0},
      {"I05: a member in doubt is not the base", {{5, 3}, {6, 0, false, true}}, false, 0},
      {"unless it has applied more than the others", {{5, 3}, {5, 9, false, true}}, false, 1},
      {"a damaged member if there is no other", {{5, 3}, {5, 9, false, false, true}}, false, 0},
      {"a damaged member before one in doubt", {{5, 2, false, true}, {5, 3, false, false, true}}, false, 1},
      {"I24: all in doubt", {{5, 3, false, true}, {5, 4, false, true}}, false, -1, Code::suspect},
      {"I24: all in doubt, and the master allows it", {{5, 3, false, true}, {5, 4, false, true}}, true, 1},
      {"salvage does not prefer members in doubt", {{5, 3}, {5, 3, false, true}}, true, 0},
      {"no member holds it", {{}, {}}, false, -1, Code::not_found},
      {"only a joining member holds it", {{}, {4, 1, true}}, false, -1, Code::not_found},
  };
  for (const Row& row : rows) {
    SCOPED_TRACE(row.name);
    std::vector<MemberState> members;
    for (const Held& held : row.members) {
      MemberState member;
      member.joining = held.joining;
      member.held = held.version != 0;
      member.state.version = Version{held.version};
      member.state.serial = Serial{held.serial};
      member.state.suspect = held.suspect;
      member.state.damaged = held.damaged;
      members.push_back(member);
    }
    Result<std::size_t> base = choose_base(members, row.salvage);
    if (row.base < 0) {
      ASSERT_FALSE(base);
      EXPECT_EQ(base.error().code, row.code);
    } else {
      ASSERT_TRUE(base) << base.error().text();
      EXPECT_EQ(*base, static_cast<std::size_t>(row.base));
    }
  }
}

TEST(Reconcile, MemberInDoubtIsResyncedEvenIfDigestsAreEqual) {
  bus::ReplicaState base;
  base.version = Version{3};
  base.length = 10;
  base.digest = 7;
  MemberState member{false, true, base};
  EXPECT_FALSE(differs(member, base));
  member.state.serial = Serial{9};
  EXPECT_TRUE(differs(member, base));  // equal checksums are not enough
  member.state.serial = base.serial;
  member.state.suspect = true;
  EXPECT_TRUE(differs(member, base));
  member.state.suspect = false;
  member.state.damaged = true;
  EXPECT_TRUE(differs(member, base));
  member.state.damaged = false;
  member.state.sealed = true;
  EXPECT_TRUE(differs(member, base));
  EXPECT_TRUE(differs(MemberState{}, base));
}

TEST(CommitMarks, OnlyCommittedRecordsMayBeRead) {
  const ChunkHandle chunk{7};
  const Version version{2};
  CommitMarks marks;
  EXPECT_FALSE(marks.readable(chunk, version, Serial{}, 100));  // nothing is known after a restart
  marks.began(chunk, version, 100, "tcp://cs0:7510");
  EXPECT_FALSE(marks.readable(chunk, version, Serial{}, 100));  // nor before the version is active
  marks.committed(chunk, version, Serial{});
  EXPECT_EQ(marks.readable(chunk, version, Serial{}, 100), 100u);
  marks.applied(chunk, version, Serial{1}, 150);
  marks.applied(chunk, version, Serial{2}, 200);
  EXPECT_EQ(marks.readable(chunk, version, Serial{2}, 200), 100u);
  marks.committed(chunk, version, Serial{1});
  EXPECT_EQ(marks.readable(chunk, version, Serial{2}, 200), 150u);
  marks.committed(chunk, version, Serial{});  // a late message
  EXPECT_EQ(marks.readable(chunk, version, Serial{2}, 200), 150u);
  marks.committed(chunk, Version{1}, Serial{9});  // a message of another version
  EXPECT_EQ(marks.readable(chunk, version, Serial{2}, 200), 150u);
  marks.committed(chunk, version, Serial{2});
  EXPECT_EQ(marks.readable(chunk, version, Serial{2}, 200), 200u);
  EXPECT_FALSE(marks.readable(chunk, Version{3}, Serial{}, 200));
}

TEST(CommitMarks, ForgottenChunkIsKnownOnlyIfItsPrimarySaysSo) {
  const Version version{2};
  CommitMarks marks(2);
  for (std::uint64_t handle = 1; handle <= 3; ++handle) {
    marks.began({handle}, version, 100, "tcp://cs0:7510");
    marks.committed({handle}, version, Serial{});
  }
  EXPECT_FALSE(marks.readable({1}, version, Serial{}, 100));
  EXPECT_EQ(marks.readable({2}, version, Serial{}, 100), 100u);
  EXPECT_EQ(marks.readable({3}, version, Serial{}, 100), 100u);
  marks.led_here = [](ChunkHandle, Version) { return CommittedTo{Serial{4}, 80}; };
  EXPECT_EQ(marks.readable({1}, version, Serial{5}, 100), 80u);
  EXPECT_EQ(marks.readable({1}, version, Serial{4}, 90), 90u);
  marks.led_here = nullptr;
  marks.applied({1}, version, Serial{5}, 100);
  marks.committed({1}, version, Serial{4}, 80);
  EXPECT_EQ(marks.readable({1}, version, Serial{5}, 100), 80u);
  marks.committed({1}, version, Serial{5});
  EXPECT_EQ(marks.readable({1}, version, Serial{5}, 100), 100u);
}

TEST(CommitMarks, LengthIsNotGuessedWithoutTheStartOfTheVersion) {
  const ChunkHandle chunk{7};
  const Version version{2};
  CommitMarks marks;
  marks.applied(chunk, version, Serial{5}, 500);
  marks.applied(chunk, version, Serial{6}, 600);
  marks.committed(chunk, version, Serial{4});  // the length at that serial is not known here
  EXPECT_FALSE(marks.readable(chunk, version, Serial{6}, 600));
  marks.committed(chunk, version, Serial{5});
  EXPECT_EQ(marks.readable(chunk, version, Serial{6}, 600), 500u);
}

}  // namespace
}  // namespace gfs::chunkserver
