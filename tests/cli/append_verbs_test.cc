// The commands for appends, leases and policies, with a cluster in this process.
#include <gmock/gmock.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "client_cli/client/record_format.h"
#include "tests/cli/cli_fixture.h"

namespace gfs::cli {
namespace {

using nlohmann::ordered_json;
using testing::HasSubstr;

class CliAppend : public CliTest {};

const std::string kSince = "1700000000000";

std::string keys(const ordered_json& object) {
  std::string names;
  for (const auto& [name, value] : object.items()) names += (names.empty() ? "" : " ") + name;
  return names;
}

TEST_F(CliAppend, AppendStoresBytesUnchangedAndPrintsTheOffset) {
  EXPECT_EQ(ok({"append", remote("log")}, "one\n"), "0\n");
  write_file(local("two"), "two\n");
  EXPECT_EQ(ok({"append", remote("log"), local("two")}), "4\n");
  EXPECT_EQ(ok({"cat", remote("log")}), "one\ntwo\n");
  ordered_json done = ordered_json::parse(ok({"--json", "append", remote("log")}, "three\n"));
  EXPECT_EQ(keys(done), "v path handle offset length req dup");
  EXPECT_EQ(done["offset"], 8);
  EXPECT_EQ(done["length"], 6);
  EXPECT_EQ(done["dup"], false);
}

TEST_F(CliAppend, ARepeatIsDoneOnceAndOtherContentIsAConflict) {
  std::string id = "11111111-2222-3333-4444-777777777777:" + kSince;
  for (bool dup : {false, true}) {
    ordered_json done = ordered_json::parse(ok({"--json", "append", remote("log"), "--req", id}, "once\n"));
    EXPECT_EQ(done["dup"], dup);
    EXPECT_EQ(done["req"], id);
  }
  EXPECT_EQ(gfs({"append", remote("log"), "--req", id}, "other\n").code, 4);
  EXPECT_EQ(ok({"cat", remote("log")}), "once\n");
}

// Without that time, a chunk that has forgotten the writer would store a retry again.
TEST_F(CliAppend, ANamedAppendNeedsTheTimeOfItsFirstAttempt) {
  const std::string client = "11111111-2222-3333-4444-666666666666";
  for (const Said& said : {gfs({"rappend", remote("log"), "--client", client}, "one\n"),
                           gfs({"append", remote("log"), "--req", client + ":1"}, "one\n")}) {
    EXPECT_EQ(said.code, 2);
    EXPECT_THAT(said.err, HasSubstr("a time before the first attempt"));
  }
  const std::string id = ordered_json::parse(ok({"--json", "append", remote("log")}, "one\n"))["req"];
  EXPECT_EQ(ok({"append", remote("log"), "--req", id}, "one\n"), "0\n") << "the printed id contains that time";
  EXPECT_EQ(ok({"cat", remote("log")}), "one\n");
}

TEST_F(CliAppend, RecordsAreWrittenAndReadBack) {
  EXPECT_EQ(ok({"rappend", remote("log")}, "one\n\nthree"), "0\n19\n35\n");
  EXPECT_EQ(ok({"records", remote("log")}), "one\n\nthree\n");
  EXPECT_EQ(ok({"records", remote("log"), "--from", "19"}), "\nthree\n");
  EXPECT_EQ(gfs({"records", remote("log"), "--from", "1"}).code, 2) << "no record begins there";
  std::string prefixed = std::string("\0\0\0\x02", 4) + "\n\n";
  ok({"rappend", remote("log"), "--length-prefixed"}, prefixed);
  std::string first = std::string("\0\0\0\x03", 4) + "one" + std::string(4, '\0');
  EXPECT_EQ(ok({"records", remote("log"), "--length-prefixed"}),
            first + std::string("\0\0\0\x05", 4) + "three" + prefixed);
  ok({"rappend", remote("raw"), "--raw"}, "a\nb\n");
  EXPECT_EQ(ok({"cat", remote("raw")}), "a\nb\n");
  EXPECT_EQ(ok({"records", remote("raw")}), "");
}

TEST_F(CliAppend, RappendSaysIfLinesAreNotWhatTheySeem) {
  Said said = gfs({"rappend", remote("log")}, "one\r\ntwo\r\n");
  EXPECT_EQ(said.code, 0);
  EXPECT_THAT(said.err, HasSubstr("--crlf leaves it out"));
  EXPECT_EQ(ok({"records", remote("log")}), "one\r\ntwo\r\n");
  said = gfs({"rappend", "--crlf", remote("clean")}, "one\r\ntwo\nthree\r\n");
  EXPECT_EQ(said.err, "");
  EXPECT_EQ(ok({"records", remote("clean")}), "one\ntwo\nthree\n");
  said = gfs({"rappend", remote("wide")}, std::string("\xff\xfeo\0n\0e\0\n\0", 10));
  EXPECT_EQ(said.code, 0);
  EXPECT_THAT(said.err, HasSubstr("UTF-16"));
  EXPECT_EQ(gfs({"rappend", "--crlf", "--raw", remote("log")}, "x\n").code, 2);
}

TEST_F(CliAppend, AWriterWithAKeptIdMaySendItsInputAgain) {
  std::string client = "11111111-2222-3333-4444-888888888888";
  std::string input = "one\ntwo\n";
  std::string offsets = ok({"rappend", remote("log"), "--client", client, "--first", "10", "--since", kSince}, input);
  EXPECT_EQ(ok({"rappend", remote("log"), "--client", client, "--first", "10", "--since", kSince}, input), offsets);
  ok({"rappend", remote("log"), "--client", client, "--first", "10", "--since", kSince}, input + "three\n");
  EXPECT_EQ(ok({"records", remote("log")}), "one\ntwo\nthree\n");
}

TEST_F(CliAppend, ManyShortRecordsDoNotOverflowTheQueue) {
  std::string input;
  for (int i = 0; i < 70000; ++i) input += "x\n";
  std::string offsets = ok({"rappend", remote("log"), "--raw"}, input);
  EXPECT_EQ(std::count(offsets.begin(), offsets.end(), '\n'), 70000);
  EXPECT_EQ(ok({"cat", remote("log")}), input);
}

TEST_F(CliAppend, RappendSaysWhereItStoppedAndHowToContinue) {
  std::string client = "11111111-2222-3333-4444-999999999999";
  std::string two = std::string("\0\0\0\x01", 4) + "a" + std::string("\0\0\0\x01", 4) + "b";
  std::string cut_off = two + std::string("\0\0\0\x09", 4) + "c";
  Said said = gfs(
      {"rappend", remote("log"), "--length-prefixed", "--client", client, "--first", "7", "--since", kSince}, cut_off);
  EXPECT_EQ(said.code, 7) << said.err;
  EXPECT_EQ(said.out, "0\n17\n");
  EXPECT_THAT(said.err, HasSubstr("2 records are done"));
  EXPECT_THAT(said.err, HasSubstr("continue with --client " + client + " --first 9 --since "));
  EXPECT_THAT(said.err, HasSubstr(" and the input from record 3"));
  std::string since = said.err.substr(said.err.find("--since ") + 8);
  since.resize(since.find(' '));
  EXPECT_EQ(ok({"rappend", remote("log"), "--client", client, "--first", "9", "--since", since}, "c\n"), "34\n");
  EXPECT_EQ(gfs({"rappend", remote("log"), "--since", since}, "d\n").code, 2)
      << "without an id a repeat cannot be recognised";
  EXPECT_EQ(ok({"records", remote("log")}), "a\nb\nc\n");
  // The writer has passed this sequence, and the chunk does not remember it. So it may have been appended, and is
  // refused.
  said = gfs({"rappend", remote("log"), "--client", client, "--first", "3", "--since", kSince}, "old\n");
  EXPECT_EQ(said.code, 1) << said.err;
  EXPECT_THAT(said.err, HasSubstr("0 records are done"));
  EXPECT_THAT(said.err, HasSubstr("--first 3+K and the input from record 1+K"));
  said = gfs({"rappend", remote("log"), "--client", client, "--first", "9", "--since", since}, "other\n");
  EXPECT_EQ(said.code, 4) << said.err;

  said = gfs({"rappend", remote("raw"), "--length-prefixed", "--raw"}, two + std::string(4, '\0') + two);
  EXPECT_EQ(said.code, 7) << said.err;
  EXPECT_THAT(said.err, HasSubstr("record 3: it is empty"));
  EXPECT_EQ(ok({"cat", remote("raw")}), "ab");
}

TEST_F(CliAppend, ReportsFinishedWorkAlthoughStdoutIsClosed) {
  Said said = unread({"rappend", remote("log")}, "one\ntwo\n");
  EXPECT_EQ(said.code, 7) << said.err;
  EXPECT_THAT(said.err, HasSubstr("2 records are done"));
  said = unread({"append", remote("raw"), "--show-req"}, "three");
  EXPECT_EQ(said.code, 1);
  EXPECT_THAT(said.err, HasSubstr("already made remain"));
  EXPECT_THAT(said.err, HasSubstr("req="));
  said = unread({"--json", "mkdir", remote("d")});
  EXPECT_THAT(said.err, HasSubstr("\"req\":\""));
  said = unread({"cat", remote("log")});
  EXPECT_EQ(said.code, 1);
  EXPECT_EQ(said.err, "") << "as in cat | head";
}

TEST_F(CliAppend, BinaryRecordsArePrintedAsBase64) {
  ok({"rappend", remote("log")}, "text\n\xff\xfe\xfd\n");
  std::string lines = ok({"--json", "records", remote("log")});
  ordered_json text = ordered_json::parse(lines.substr(0, lines.find('\n')));
  ordered_json bytes = ordered_json::parse(lines.substr(lines.find('\n') + 1));
  EXPECT_EQ(keys(text), "v path offset length record");
  EXPECT_EQ(text["record"], "text");
  EXPECT_EQ(bytes["record"], "//79");
  EXPECT_EQ(bytes["base64"], true);
  EXPECT_EQ(gfs({"records", remote("log"), "--from", std::to_string(UINT64_MAX / 2)}).code, 2);
}

TEST_F(CliAppend, ChunksAreShownAndCompared) {
  ok({"append", remote("log")}, std::string(200000, 'x'));
  ordered_json chunk = ordered_json::parse(ok({"--json", "chunk", "ls", remote("log")}));
  std::string handle = chunk["handle"];
  std::string verified = ok({"chunk", "verify", remote("log")});
  EXPECT_EQ(verified, "0\t" + handle + "\t200000\t3\tok\n");
  EXPECT_EQ(ok({"chunk", "verify", handle}), verified);
  EXPECT_THAT(ok({"chunk", "info", handle}), HasSubstr("length\t200000"));
  ordered_json info = ordered_json::parse(ok({"--json", "chunk", "info", handle}));
  EXPECT_EQ(keys(info), "v handle inode index version length sealed primary goal active virgin ack joining members");
  EXPECT_EQ(info["members"].size(), 3u);
  EXPECT_EQ(info["members"][0]["held"]["length"], 200000);
}

TEST_F(CliAppend, LeasesPoliciesAndSizes) {
  ok({"append", remote("log")}, "hello");
  std::string handle = ordered_json::parse(ok({"--json", "chunk", "ls", remote("log")}))["handle"];
  EXPECT_THAT(ok({"lease", "ls"}), HasSubstr(handle));
  ok({"lease", "revoke", handle});
  EXPECT_EQ(ok({"append", remote("log")}, " again"), "5\n");
  EXPECT_THAT(ok({"stat", remote("log")}), HasSubstr("ack\tall"));
  ok({"setpolicy", remote("log"), "--ack", "primary"});
  EXPECT_EQ(ordered_json::parse(ok({"--json", "stat", remote("log")}))["ack"], "primary");
  ok({"setpolicy", remote("log"), "--ack", "all"});
  ok({"truncate", remote("log"), "5"});
  EXPECT_EQ(ok({"cat", remote("log")}), "hello");
  EXPECT_EQ(ok({"append", remote("log")}, "!"), "5\n");
  EXPECT_THAT(ok({"bench", "append", "--count", "100", "--writers", "4"}), HasSubstr("records/s"));
}

}  // namespace
}  // namespace gfs::cli
