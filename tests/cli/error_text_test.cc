// What people read on a terminal when a command fails, and whether the advice fits.
#include "client_cli/cli/session/error_text.h"

#include <gmock/gmock.h>

#include <cerrno>

#include "bus/protocol.h"
#include "bus/security/token.h"
#include "client_cli/cli/session/advice.h"
#include "client_cli/client/cluster/retry_policy.h"

namespace gfs::cli {
namespace {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class ErrorsForPeople : public testing::Test {
 protected:
  using Failure = std::pair<std::string, Error>;

  ErrorsForPeople() {
    for (int i : {1, 2}) names.add(fmt::format("tcp://10.0.0.{}:7500", i), fmt::format("pi{}", i));
    names.add("tcp://10.0.0.2:7510", "pi2");
  }
  // The error as the client library composes it.
  static Error failed(std::string what, const std::vector<Failure>& failures) {
    client::Attempts attempts(std::move(what));
    for (const auto& [server, error] : failures) attempts.failed(server, error);
    return attempts.give_up(failures.back().second);
  }
  std::string shown(std::string_view verb, const Error& error) const {
    return error_text(error, {.verb = verb, .names = &names, .waited = 29'900ms});
  }

  MachineNames names;
  const std::string first = "master tcp://10.0.0.1:7500", second = "master tcp://10.0.0.2:7500";
  const Error silent{Code::deadline, "hello to tcp://10.0.0.1:7500: no answer within 900 ms", {}};
};

TEST_F(ErrorsForPeople, AThingIsSaidOnce) {
  const Error missing = failed("stat /a", {{first, {Code::not_found, "/a does not exist", {}}}});
  EXPECT_THAT(shown("ls", missing), StartsWith("gfs-cli: ls: /a does not exist\n  try: "));
  EXPECT_THAT(error_text(missing, {.verb = "ls"}),
              StartsWith("gfs-cli: ls: stat /a: /a does not exist\n  why: master tcp://10.0.0.1:7500: not_found\n"));
}

TEST_F(ErrorsForPeople, SilentMastersAreSummedUp) {
  const Error refused{Code::unreachable, "hello to tcp://10.0.0.2:7500: no route", {}};
  EXPECT_THAT(shown("ls", failed("stat /", {{first, silent}, {second, refused}, {first, silent}})),
              StartsWith("gfs-cli: ls: no master has answered for 30s (tried pi1, pi2)\n"
                         "  why: master pi1 (10.0.0.1:7500): no answer within 900 ms\n"
                         "       master pi2 (10.0.0.2:7500): no route\n"
                         "  try: check that the masters are running"));
}

TEST_F(ErrorsForPeople, AnotherVersionIsNotTakenForSilence) {
  const Error older = bus::peer_has_protocol(2, 1);
  EXPECT_EQ(shown("ls", failed("stat /", {{second, older}, {first, silent}})),
            "gfs-cli: ls: the masters do not run this version of gfs, or too few of them do\n"
            "  why: master pi1 (10.0.0.1:7500): no answer within 900 ms\n"
            "       master pi2 (10.0.0.2:7500): it runs an older version of gfs (protocol 1, not 2); upgrade gfs on "
            "that machine\n"
            "  try: install the same version of gfs on all machines; see docs/operations/upgrade.md");
}

TEST_F(ErrorsForPeople, AChunkserverIsNotMistakenForAMaster) {
  const Error closed{Code::unreachable, "chunk.write to tcp://10.0.0.2:7510: no route", {}};
  const std::string text = shown("put", failed("write of 5 bytes at 0 of /a", {{"tcp://10.0.0.2:7510 (1f)", closed}}));
  EXPECT_THAT(text, StartsWith("gfs-cli: put: /a: server pi2 (10.0.0.2:7510): no route\n"));
  EXPECT_THAT(text, Not(HasSubstr("master")));
}

TEST_F(ErrorsForPeople, NoFormRepeatsAToken) {
  const std::string secret(60, 'X');
  const Error error{Code::not_found, "no key gfs1." + secret, {{first, "not_found: not gfs1." + secret}}};
  for (const std::string& text : {shown("", error), error_text(error, {}), json_text(error_json(error, {}))})
    EXPECT_THAT(text, Not(HasSubstr(secret)));
}

TEST(Advice, FollowsTheSubjectOfTheError) {
  const auto local = [](int number) { return std::vector<Reason>{system_reason(number)}; };
  struct Row {
    std::string_view verb;
    Error error;
    std::string_view advice;
  };
  for (const Row& row : std::vector<Row>{
           {"server drain", {Code::not_found, "no server pi9", {}}, "`server ls`"},
           {"key revoke", {Code::not_found, "there is no key 'pi9'", {}}, "`key ls`"},
           {"key invite", {Code::already_exists, "the name is in use", {}}, "`key ls`"},
           {"snapshot diff", {Code::not_found, "there is no snapshot monday", {}}, "`snapshot ls`"},
           {"ls", {Code::not_found, "stat /no server: /no server does not exist", {}}, "parent directory"},
           {"join", bus::Token::parse("gfs1.cut").error(), "copy the whole token"},
           {"cat", {Code::io_error, "standard output", local(ENOSPC)}, "this machine's disk (`df -h`)"},
           {"get", {Code::io_error, "a", local(ENAMETOOLONG)}, "choose a name"},
       }) {
    EXPECT_THAT(advice_for(row.error, {.verb = row.verb}), HasSubstr(row.advice)) << row.error.message;
  }
}

}  // namespace
}  // namespace gfs::cli
