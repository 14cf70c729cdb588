// consume --exec: the exit status of the command decides whether a record is acknowledged or retried.
#include <gmock/gmock.h>

#include <algorithm>
#include <sstream>

#include "client_cli/cli/commands/records/job_workers.h"
#include "tests/cli/cli_fixture.h"

namespace gfs::cli {
namespace {

using testing::HasSubstr;

class CliConsume : public CliTest {
 protected:
  std::string exec(const std::string& command, std::vector<std::string> more) {
    std::vector<std::string> words{"consume", remote("q"), "--exec", command};
    words.insert(words.end(), more.begin(), more.end());
    return ok(words);
  }
};

TEST_F(CliConsume, EachRecordGoesToACommand) {
  ok({"rappend", remote("q")}, "one\ntwo\n\nthree\n");
  const std::string out = local("out");
  exec("cat >> " + out + "; echo $GFS_TRIES ${#GFS_JOB} >> " + out, {"-n", "4"});
  EXPECT_EQ(read_file(out), "one\n1 36\ntwo\n1 36\n\n1 36\nthree\n1 36\n");
  EXPECT_THAT(ok({"group", "ls"}), HasSubstr(remote("q") + "\tdefault\t75\t0\n")) << "nothing is left open";
  ok({"rappend", remote("q")}, "abc");
  exec("wc -c > " + out, {"-n", "1", "--length-prefixed"});
  EXPECT_EQ(std::stoi(read_file(out)), 7);
}

TEST_F(CliConsume, TheOutputOfCommandsGoesWhereTheVerbsGoes) {
  ok({"rappend", remote("q")}, "one\ntwo\n");
  const std::string consume = "consume " + remote("q") + " -n 1 --batch 1 --exec cat";
  EXPECT_EQ(ok({"-c", consume + " > " + local("out")}), "");
  EXPECT_EQ(read_file(local("out")), "one\n");
  EXPECT_EQ(ok({"-c", consume + " | tr a-z A-Z"}), "TWO\n");
}

// A failing record does not delay the other records.
TEST_F(CliConsume, AFailedRecordComesAgainAndIsSetAsideOnce) {
  ok({"rappend", remote("q")}, "good 1\nbad\ngood 2\ngood 3\n");
  const std::string out = local("out");
  exec("read -r job; echo $job $GFS_TRIES >> " + out + "; [ \"$job\" != bad ]",
       {"-n", "4", "--tries", "2", "--dead", remote("dead"), "--jobs", "2"});
  std::string lines = read_file(out);
  EXPECT_THAT(lines, HasSubstr("bad 1\n"));
  EXPECT_TRUE(lines.ends_with("bad 2\n")) << lines;
  EXPECT_EQ(std::ranges::count(lines, '\n'), 5);
  EXPECT_EQ(ok({"consume", remote("dead"), "-n", "1"}), "bad\n");
  EXPECT_THAT(ok({"group", "ls"}), HasSubstr(remote("dead") + "\tdefault\t19\t0\n")) << "it is there once";
}

// One child stays in the command's process group, and `timeout` creates its own group.
TEST_F(CliConsume, AHungJobIsKilledWithItsChildrenAndFails) {
  ok({"rappend", remote("q")}, "hangs\nquick\n");
  const std::string command = "grep -q quick && exit; trap 'exit 0' TERM; exec >" + local("children") +
                              "; (sleep 60 & echo $!); timeout 60 sleep 60 & echo $!; wait";
  const Said said = gfs({"consume", remote("q"), "--exec", command, "--job-timeout", "1s", "-n", "2", "--tries", "1",
                         "--dead", remote("dead")});
  EXPECT_THAT(said.err, HasSubstr("attempt 1 of the record at 0 failed: the command was killed after 1"));
  EXPECT_EQ(ok({"records", remote("dead")}), "hangs\n");
  std::istringstream children(read_file(local("children")));
  int count = 0;
  for (std::string child; children >> child; ++count) EXPECT_EQ(read_file("/proc/" + child + "/cmdline"), "");
  EXPECT_EQ(count, 2);
}

TEST_F(CliConsume, BytesThatAreNotRecordsAreReported) {
  ok({"rappend", remote("frame")}, "job\n");
  ok({"put", "-", remote("q")}, "a line\n" + ok({"cat", remote("frame")}) + "the last line\n");
  const std::string first = "skipped 7 bytes at offset 0", last = "skipped 14 bytes at offset 26";
  EXPECT_THAT(gfs({"records", remote("q")}).err, testing::AllOf(HasSubstr(first), HasSubstr(last)));
  EXPECT_THAT(gfs({"consume", remote("q"), "-n", "1"}).err, HasSubstr(first));
  EXPECT_THAT(gfs({"consume", remote("q"), "-n", "1", "--group", "g", "--exec", "true"}).err, HasSubstr(first));
}

TEST_F(CliConsume, OptionsOfCommandsAreChecked) {
  ok({"rappend", remote("q")}, "a\n");
  for (const std::vector<std::string>& more :
       std::vector<std::vector<std::string>>{{"--tries", "2"},
                                             {"--dead", "/dead"},
                                             {"--exec", "true", "--tries", "2"},
                                             {"--exec", "true", "--dead", remote("q")},
                                             {"--exec", ""},
                                             {"--job-timeout", "1s"},
                                             {"--exec", "true", "--job-timeout", "0s"},
                                             {"--exec", "true", "--jobs", "0"}}) {
    std::vector<std::string> words{"consume", remote("q"), "-n", "1"};
    words.insert(words.end(), more.begin(), more.end());
    EXPECT_EQ(gfs(words).code, 2) << more.back();
  }
}

TEST(PauseAfter, GrowsToFiveMinutes) {
  EXPECT_EQ(client::RetryRules().delay_after(1), 1s);
  EXPECT_EQ(client::RetryRules().delay_after(2), 2s);
  EXPECT_EQ(client::RetryRules().delay_after(8), 128s);
  EXPECT_EQ(client::RetryRules().delay_after(9), 256s);
  EXPECT_EQ(client::RetryRules().delay_after(10), 5min);
  EXPECT_EQ(client::RetryRules().delay_after(UINT32_MAX), 5min);
}

}  // namespace
}  // namespace gfs::cli
