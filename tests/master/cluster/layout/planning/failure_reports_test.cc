// FailureReports: which reports remove a member, and which only give the chunk another primary. Each row is a sequence
// of reports.
#include "master/cluster/layout/planning/failure_reports.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace gfs::master {
namespace {

const Instant kStart{1000s};

ServerId server(char name) {
  ServerId id;
  id.bytes[0] = static_cast<std::uint8_t>(name);
  return id;
}

struct Reported {
  char reporter, member;
  Duration at = 0s;
  bool by_itself = false, heard = true;
  std::uint64_t chunk = 1;
  std::uint64_t version = 0;  // 0: the next one
};

struct Row {
  std::string name;
  std::vector<Reported> reports;
  std::string actions;  // after each: 'm'ove the primaryship, or 'r'emove the member

  friend void PrintTo(const Row& row, std::ostream* out) { *out << row.name; }
};

class Weighing : public testing::TestWithParam<Row> {};

TEST_P(Weighing, OfEachReport) {
  FailureReports reports;
  std::string actions;
  std::uint64_t next = 100;
  for (const Reported& one : GetParam().reports) {
    const Version version{one.version != 0 ? one.version : ++next};
    const FailureReports::Action action = reports.weigh(
        {{one.chunk}, version, server(one.reporter), server(one.member), one.by_itself, one.heard}, kStart + one.at);
    actions += action == FailureReports::Action::remove ? 'r' : 'm';
  }
  EXPECT_EQ(actions, GetParam().actions) << GetParam().name;
}

INSTANTIATE_TEST_SUITE_P(
    FailureReports, Weighing,
    testing::Values(
        Row{"I21: a server with a bad network card reports one after the other", {{'A', 'B'}, {'A', 'C', 1s}}, "mm"},
        Row{"I21: the next primary cannot reach it, and reports it",
            {{'A', 'B'}, {'C', 'A', 1s}, {'B', 'A', 2s}},
            "mmr"},
        Row{"I22: two servers report each other for ever", {{'A', 'B'}, {'B', 'A', 1s}, {'A', 'B', 2s}}, "mmr"},
        Row{"a second member reports the same", {{'A', 'B'}, {'C', 'B', 5min}}, "mr"},
        Row{"the same pair within ten minutes", {{'A', 'B'}, {'A', 'B', 9min}}, "mr"},
        Row{"the same pair, but later", {{'A', 'B'}, {'A', 'B', 11min}}, "mm"},
        Row{"the member reports itself", {{'A', 'B', 0s, true}}, "r"},
        Row{"the master does not reach it either", {{'A', 'B', 0s, false, false}}, "r"},
        Row{"a removed member comes back without reports", {{'A', 'B'}, {'A', 'B', 1s}, {'A', 'B', 2s}}, "mrm"},
        Row{"a repeated message is no second report",
            {{'A', 'B', 0s, false, true, 1, 7}, {'A', 'B', 1s, false, true, 1, 7}, {'C', 'B', 2s, false, true, 1, 7}},
            "mmr"},
        Row{"reports of another chunk do not count", {{'A', 'B'}, {'A', 'B', 1s, false, true, 2}}, "mm"}));

TEST(FailureReports, AreDroppedWhenTheyAreOldOrTooMany) {
  FailureReports reports;
  for (std::uint64_t chunk = 1; chunk <= FailureReports::kMax + 10; ++chunk)
    (void)reports.weigh({{chunk}, {1}, server('A'), server('B'), false, true}, kStart);
  EXPECT_EQ(reports.size(), FailureReports::kMax);
  (void)reports.weigh({{1}, {1}, server('A'), server('C'), false, true}, kStart + FailureReports::kKept + 1s);
  EXPECT_EQ(reports.size(), 1u);
  reports.forget({1}, server('C'));
  EXPECT_EQ(reports.size(), 0u);
}

}  // namespace
}  // namespace gfs::master
