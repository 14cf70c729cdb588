// plan_configuration: which members stay, join and lead, for every combination of their conditions. Servers are
// letters; a row gives each member as a letter and its condition:
//
//   A   sound           A!  in doubt                       A0  missing    A/  drains
//   A?  not reported    A~  in doubt, an older version     A-  away       A+  joining, here
//   A'  not up          A#  damaged                        A*  failing    A%  joining, away
#include "master/cluster/layout/planning/configuration_planner.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace gfs::master {
namespace {

ServerId server(char name) {
  ServerId id;
  id.bytes[0] = static_cast<std::uint8_t>(name);
  return id;
}

char name_of_server(ServerId id) { return id.nil() ? '0' : static_cast<char>(id.bytes[0]); }

std::vector<MemberStatus> parse(const std::string& text) {
  std::vector<MemberStatus> members;
  for (char c : text) {
    if (c >= 'A' && c <= 'Z') {
      members.push_back({.server = server(c)});
      continue;
    }
    if (c == ' ') continue;
    MemberStatus& last = members.back();
    if (c == '\'') last.up = false;
    if (c == '?') last.standing = Standing::unknown;
    if (c == '!' || c == '~') last.standing = Standing::in_doubt, last.stale = c == '~';
    if (c == '#') last.standing = Standing::damaged;
    if (c == '0') last.standing = Standing::missing;
    if (c == '-' || c == '%') last.standing = Standing::away, last.up = false;
    if (c == '*') last.standing = Standing::failing;
    if (c == '/') last.leaving = true;
    if (c == '+' || c == '%') last.counts = false;
    if (last.standing != Standing::sound) last.why = std::string("it is ") + c;
  }
  return members;
}

std::string show(const Result<std::optional<NextConfiguration>>& next) {
  if (!next) return name_of(next.error().code);
  if (!next->has_value()) return "as it is";
  const NextConfiguration& it = **next;
  std::string text;
  for (ServerId member : it.members) {
    text += name_of_server(member);
    if (std::find(it.joining.begin(), it.joining.end(), member) != it.joining.end()) text += '+';
    text += ' ';
  }
  return text + "led by " + name_of_server(it.primary) + (it.salvage ? ", salvaged" : "");
}

struct Given {
  bool unwritten = false, salvage = false, waited = false, renew = false;
  char wanted_primary = 0, unwanted_primary = 0, new_member = 0;
  std::size_t minimum = 2;
  std::size_t goal = 3;
  bool settled = false;
  char lone = 0;
};

struct Row {
  std::string name, members, learners, expected;
  Given given;

  friend void PrintTo(const Row& row, std::ostream* out) { *out << row.name; }
};

class Planning : public testing::TestWithParam<Row> {};

TEST_P(Planning, OfTheNextConfiguration) {
  const Row& row = GetParam();
  const Given& given = row.given;
  Situation situation;
  situation.members = parse(row.members);
  situation.primary = server('A');
  for (char c : row.learners) situation.learners.push_back(server(c));
  situation.minimum = given.minimum;
  situation.goal = given.goal;
  situation.settled = given.settled;
  if (given.lone != 0) situation.lone = {server(given.lone)};
  situation.unwritten = given.unwritten;
  situation.salvage = given.salvage;
  situation.waited = given.waited;
  situation.renew = given.renew;
  if (given.wanted_primary != 0) situation.wanted_primary = server(given.wanted_primary);
  if (given.unwanted_primary != 0) situation.unwanted_primary = server(given.unwanted_primary);
  if (given.new_member != 0) situation.new_member = server(given.new_member);
  EXPECT_EQ(show(plan_configuration(situation)), row.expected) << row.name;
}

TEST(Surplus, TheRackWithMostMembersLosesOneFirst) {
  Situation situation;
  situation.members = parse("A B C");
  situation.members[0].rack = situation.members[1].rack = "r1";
  situation.members[2].rack = "r2";
  situation.primary = server('A');
  situation.goal = 2;
  situation.settled = true;
  EXPECT_EQ(show(plan_configuration(situation)), "A C led by A");
}

INSTANTIATE_TEST_SUITE_P(
    Surplus, Planning,
    testing::Values(
        Row{"the last members go", "A B C D", "", "A B C led by A", {.settled = true}},
        Row{"down to one member", "B A C", "", "A led by A", {.minimum = 1, .goal = 1, .settled = true}},
        Row{"never below the minimum", "A B C", "", "A B led by A", {.goal = 1, .settled = true}},
        Row{"the next primary stays", "A B C", "", "A C led by C", {.wanted_primary = 'C', .goal = 2, .settled = true}},
        Row{"a member that may acknowledge alone stays",
            "A B C",
            "",
            "A C led by A",
            {.goal = 2, .settled = true, .lone = 'C'}},
        Row{"a draining member goes first", "A B/ C D", "", "A C D led by A", {.settled = true}},
        Row{"a draining member goes even if it is primary", "A/ B C D", "", "B C D led by B", {.settled = true}},
        Row{"X04: two drain, one is surplus: one goes at a time", "A/ B/ C D", "", "A C D led by C", {.settled = true}},
        Row{"a draining member stays while there is no surplus", "A/ B C", "", "as it is", {.settled = true}},
        Row{"a draining member that may acknowledge alone hands over first",
            "A/ B C D",
            "",
            "A B C D led by B",
            {.settled = true, .lone = 'A'}},
        Row{"no other member goes in its place", "A B/ C D", "", "as it is", {.settled = true, .lone = 'B'}},
        Row{"a single draining member hands over first",
            "A/ B",
            "",
            "A B led by B",
            {.minimum = 1, .goal = 1, .settled = true, .lone = 'A'}},
        Row{"and goes after that", "A/ B", "", "B led by B", {.minimum = 1, .goal = 1, .settled = true, .lone = 'B'}},
        Row{"not while a member has not reported", "A B C D?", "", "as it is", {.settled = true}},
        Row{"not while a member is away for a moment", "A B C D'", "", "as it is", {.settled = true}},
        Row{"not before the version is settled", "A B C D", "", "as it is"},
        Row{"not while a member is joining", "A B C", "", "A B C D+ led by A", {.new_member = 'D', .settled = true}}));

INSTANTIATE_TEST_SUITE_P(
    Members, Planning,
    testing::Values(Row{"all members are sound", "A B C", "", "as it is"},
                    Row{"a new version was asked for", "A B C", "", "A B C led by A", {.renew = true}},
                    Row{"a secondary is away", "A B- C", "", "A C led by A"},
                    Row{"the primary is away", "A- B C", "", "B C led by B"},
                    Row{"the primary is not registered", "A?' B C-", "", "A B led by B"},
                    Row{"I03: one has reported, the others get time", "A B? C?", "", "as it is"},
                    Row{"I03: none has reported, and one is away", "A? B? C-", "", "unavailable"},
                    Row{"never below the minimum", "A B- C-", "", "not_enough_servers"},
                    Row{"I33: learner in, dead out, in one change", "A B-", "D", "A D+ led by A"},
                    Row{"I33: only as many learners as needed", "A B- C-", "DE", "A D+ led by A"},
                    Row{"a goal of one or two has a minimum of one", "A B-", "", "A led by A", {.minimum = 1}},
                    Row{"a damaged member whose server is up joins again", "A B# C-", "B", "A B+ led by A"},
                    Row{"so does a member that lost its replica", "A B0 C-", "B", "A B+ led by A"},
                    Row{"the last sound member is never dropped", "A- B- C-", "DE", "unavailable"},
                    Row{"a joining member is no source", "A- B+", "DE", "unavailable"},
                    Row{"a joining member that died is dropped", "A B C%", "", "A B led by A"},
                    Row{"a joining member that died is replaced", "A B%", "D", "A D+ led by A"},
                    Row{"a joining member does not become primary", "A- B C+", "", "B C+ led by B"},
                    Row{"a member that keeps failing goes", "A B* C", "", "A C led by A"}));

INSTANTIATE_TEST_SUITE_P(
    InDoubt, Planning,
    testing::Values(
        Row{"a member in doubt stays and is resynced", "A B! C", "", "A B C led by A"},
        Row{"an older version: activating the present one repairs it", "A B~ C", "", "as it is"},
        Row{"a primary in doubt is replaced", "A! B C", "", "A B C led by B"},
        Row{"I24: all are in doubt, and all are here", "A! B! C!", "", "A B C led by A, salvaged"},
        Row{"I24: one is away: it may be the sound one", "A! B! C-", "", "unavailable"},
        Row{"I24: the time to wait for it is over", "A! B! C-", "", "A B led by A, salvaged", {.waited = true}},
        Row{"I24: one is here but has not reported", "A! B! C?", "", "A B C led by C"},
        Row{"I24: a member that lost its replica is not waited for", "A! B! C0", "", "A B led by A, salvaged"},
        Row{"a salvage that has begun goes on", "A~ B~ C~", "", "as it is", {.salvage = true}},
        Row{"after a salvage nothing changes again", "A B C", "", "as it is", {.salvage = true}},
        Row{"all are missing: no better member can be had", "A0 B0 C0", "", "as it is"}));

INSTANTIATE_TEST_SUITE_P(
    Damaged, Planning,
    testing::Values(
        Row{"it goes if another member is sound", "A# B C", "", "B C led by B"},
        Row{"a bad block is better than members in doubt", "A# B! C!", "", "A B C led by A"},
        Row{"and the damaged member becomes primary", "A! B! C#", "", "A B C led by C"},
        Row{"their present version is tried as it is", "A# B~ C~", "", "as it is"},
        Row{"a salvage decided for others is not repeated", "A# B! C!", "", "A B C led by A", {.salvage = true}},
        Row{"it stays alone if one member is enough", "A# B! C!", "", "A led by A", {.minimum = 1}},
        Row{"two damaged members are enough", "A# B! C#", "D", "A C led by A"},
        Row{"all have bad blocks, perhaps different ones", "A# B# C#", "D", "as it is"},
        Row{"all of them stay in a new version", "A# B# C#", "", "A B C led by A", {.renew = true}},
        Row{"members that have not reported may be sound", "A# B? C?", "", "as it is"},
        Row{"a member that is away may be sound", "A# B# C-", "D", "unavailable"},
        Row{"members in doubt do not replace one that is away", "A# B! C-", "D", "unavailable"},
        Row{"the time to wait for it is over", "A# B! C-", "", "A B led by A", {.waited = true}},
        Row{"an unwritten chunk loses nothing", "A# B C", "D", "B C D led by B", {.unwritten = true}}));

INSTANTIATE_TEST_SUITE_P(
    Wishes, Planning,
    testing::Values(
        Row{"I25: an unwritten chunk gets any other servers", "A- B C", "D", "B C D led by B", {.unwritten = true}},
        Row{"I25: an unwritten chunk needs none of its members",
            "A- B- C-",
            "DEF",
            "D E F led by D",
            {.unwritten = true}},
        Row{"another primary is wanted",
            "A B C",
            "",
            "A B C led by C",
            {.wanted_primary = 'C', .unwanted_primary = 'A'}},
        Row{"I22: of two, the reported member becomes primary",
            "A B",
            "",
            "A B led by B",
            {.wanted_primary = 'B', .unwanted_primary = 'A'}},
        Row{"the lease is revoked", "A B C", "", "A B C led by B", {.renew = true, .unwanted_primary = 'A'}},
        Row{"the lease is revoked, and no other can be primary",
            "A B?'",
            "",
            "A B led by A",
            {.renew = true, .unwanted_primary = 'A'}},
        Row{"a learner joins", "A B", "", "A B D+ led by A", {.new_member = 'D'}},
        Row{"a learner joins and a dead member goes", "A B-", "", "A D+ led by A", {.new_member = 'D'}}));

TEST(PlanningOnFullDisks, TheErrorNamesFullMembersIfTheyWouldBeEnough) {
  Situation situation;
  situation.members = parse("A B* C-");
  situation.members[1].full = true;
  situation.primary = server('A');
  situation.minimum = 2;
  const auto only_space = plan_configuration(situation);
  ASSERT_EQ(show(only_space), "not_enough_servers");
  ASSERT_EQ(only_space.error().why.size(), 1U);
  EXPECT_EQ(only_space.error().why[0].text(), "no_space: its disks are full");

  situation.minimum = 3;
  const auto outage = plan_configuration(situation);
  ASSERT_EQ(show(outage), "not_enough_servers");
  EXPECT_TRUE(outage.error().why.empty());
}

}  // namespace
}  // namespace gfs::master
