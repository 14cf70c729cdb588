// watch, events tail and cursors, as scripts use them.
#include <gmock/gmock.h>

#include <future>
#include <nlohmann/json.hpp>
#include <sstream>

#include "tests/cli/cli_fixture.h"

namespace gfs::cli {
namespace {

using nlohmann::ordered_json;
using testing::HasSubstr;

class CliEvents : public CliTest {
 protected:
  static std::vector<ordered_json> rows(const std::string& text) {
    std::vector<ordered_json> rows;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) rows.push_back(ordered_json::parse(line));
    return rows;
  }
};

TEST_F(CliEvents, WatchPrintsEventsInOrder) {
  ok({"mkdir", remote("a")});
  ok({"append", remote("a/f")}, "text");
  ok({"mv", remote("a"), remote("b")});
  const std::vector<ordered_json> events =
      rows(ok({"--json", "watch", remote(""), "--from", "beginning", "--kind", "dir.", "--count", "3"}));
  ASSERT_EQ(events.size(), 3u);
  const ordered_json& made = events[1];
  std::string keys;
  for (const auto& [name, value] : made.items()) keys += name + " ";
  EXPECT_THAT(keys, testing::StartsWith("v epoch index sub kind path "));
  EXPECT_EQ(made["path"], remote("a"));
  EXPECT_EQ(events[2]["kind"], "dir.renamed");
  EXPECT_EQ(events[2]["target"], remote("b"));
  EXPECT_LT(made["index"], events[2]["index"]);
  const std::string position = fmt::format("{}:{}", made["epoch"].get<int>(), made["index"].get<int>());
  const std::vector<ordered_json> after =
      rows(ok({"--json", "watch", remote(""), "--from", position, "--kind", "dir.", "--count", "1"}));
  EXPECT_EQ(after[0], events[2]);
  EXPECT_THAT(ok({"events", "tail", "-n", "500"}), HasSubstr("\tfile.created\t" + remote("a/f") + "\t"));
}

TEST_F(CliEvents, AFailedCommandHoldsBackLaterEvents) {
  ok({"cursor", "set", "exec", "now"});
  for (std::string name : {"flaky", "bad", "good", "next"}) ok({"mkdir", remote(name)});
  const std::string command = "cat >> " + local("events") + "; name=${GFS_EVENT_PATH##*/}; echo $name $GFS_TRIES; " +
                              "[ $GFS_EVENT_KIND = dir.created -a $name != bad -a $name$GFS_TRIES != flaky1 ]";
  const auto watch = [&](std::vector<std::string> more) {
    more.insert(more.begin(), {"watch", remote(""), "--name", "exec", "--exec", command});
    return ok(more);
  };
  EXPECT_EQ(watch({"-n", "1"}), "flaky 1\nflaky 2\n");
  EXPECT_EQ(watch({"-n", "2", "--tries", "1", "--dead", remote("dead")}), "bad 1\ngood 1\n");
  const std::vector<ordered_json> given = rows(read_file(local("events")));
  EXPECT_EQ(given.at(0), rows(ok({"--json", "watch", remote("flaky"), "--from", "beginning", "-n", "1"})).at(0));
  EXPECT_EQ(rows(ok({"records", remote("dead")})), std::vector{given.at(2)});
  ok({"mkdir", remote("last")});
  EXPECT_EQ(watch({"-n", "2", "--dead", remote("dead")}), "next 1\nlast 1\n") << "no events of the dead-letter file";
  ok({"cursor", "rm", "exec"});
  EXPECT_EQ(gfs({"watch", "--dead", remote("dead")}).code, 2);
  EXPECT_EQ(gfs({"watch", "--exec", "true", "--tries", "2"}).code, 2);
}

TEST_F(CliEvents, ACursorContinuesWhereItWas) {
  ok({"cursor", "set", "reader", "now"});
  for (std::string name : {"1", "2", "3"}) ok({"mkdir", remote(name)});
  auto next = [&] {
    return rows(ok({"--json", "watch", remote(""), "--name", "reader", "--count", "1"})).at(0)["path"];
  };
  EXPECT_EQ(next(), remote("1"));
  EXPECT_EQ(next(), remote("2"));
  const ordered_json row = rows(ok({"--json", "cursor", "ls"})).at(0);
  EXPECT_EQ(row["name"], "reader");
  EXPECT_EQ(row["state"], "ok");
  const std::vector<std::string> elsewhere{"watch", remote("3"), "--name", "reader", "--count", "1"};
  EXPECT_EQ(gfs(elsewhere).code, 4) << "the cursor belongs to the path of its first acknowledgement";
  EXPECT_EQ(next(), remote("3"));
  ok({"cursor", "set", "reader", "beginning"});
  ok(elsewhere);
  ok({"cursor", "rm", "reader"});
  EXPECT_EQ(gfs({"cursor", "rm", "reader"}).code, 3);
}

// The latest printed events are acknowledged though no other one follows.
TEST_F(CliEvents, TheCursorOfAQuietWatchFollows) {
  ok({"cursor", "set", "quiet", "now"});
  auto watching = std::async(std::launch::async, [this] {
    return gfs({"watch", remote(""), "--name", "quiet", "--kind", "dir.", "-n", "4"});
  });
  for (std::string name : {"1", "2", "3"}) ok({"mkdir", remote(name)});
  const int third =
      rows(ok({"--json", "watch", remote("3"), "--from", "beginning", "--count", "1"})).at(0)["index"].get<int>();
  int at = 0;
  for (int i = 0; i < 5000 && at < third; ++i) at = rows(ok({"--json", "cursor", "ls"})).at(0)["index"].get<int>();
  EXPECT_GE(at, third);
  ok({"mkdir", remote("4")});
  EXPECT_EQ(watching.get().code, 0);
  ok({"cursor", "rm", "quiet"});
}

TEST_F(CliEvents, BadPositionsAndNamesAreRefused) {
  EXPECT_EQ(gfs({"watch", "--from", "yesterday"}).code, 2);
  const Said typed = gfs({"watch", "--kind", "file.deleted"});
  EXPECT_EQ(typed.code, 2);
  EXPECT_THAT(typed.err, HasSubstr("file.removed"));
  const Said ahead = gfs({"watch", "--from", "1:99999999"});
  EXPECT_EQ(ahead.code, 4);
  EXPECT_THAT(ahead.err, HasSubstr("not of this log"));
  EXPECT_EQ(gfs({"cursor", "set", "", "now"}).code, 2);
}

}  // namespace
}  // namespace gfs::cli
