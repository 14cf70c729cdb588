// Sessions, links and the limit on attempts to sign in, for the gateway's page.
#include <gtest/gtest.h>

#include "client_cli/s3/page/problems.h"
#include "client_cli/s3/page/sign_in_limit.h"
#include "client_cli/s3/page/tokens.h"

namespace gfs::s3::page {
namespace {

std::string token_in(const std::string& link) { return link.substr(link.rfind('=') + 1); }

TEST(PageTokens, AreValidOnlyForTheirSubjectAndTime) {
  const client::AccessKeys keys(bus::Secret::random());
  const Tokens tokens(keys, "/s3");
  const Grant grant{keys.new_id(), 2000};
  const std::string session = tokens.session(grant), link = token_in(tokens.link(grant, "/s3/a"));
  EXPECT_EQ(tokens.check_session(session, 1999).value().id, grant.id);
  EXPECT_EQ(tokens.check_link(link, "/s3/a", 1999).value().id, grant.id);
  EXPECT_FALSE(tokens.check_session(session, 2000));
  EXPECT_EQ(code_of(tokens.check_link(link, "/s3/a", 2000).error()).status, kExpiredLink.status);
  EXPECT_FALSE(tokens.check_session(link, 0));
  EXPECT_FALSE(tokens.check_link(session, "session", 0));
  EXPECT_FALSE(tokens.check_link(link, "/s3/b", 0));
  EXPECT_FALSE(Tokens(keys, "/").check_link(link, "/s3/a", 0));
  EXPECT_FALSE(Tokens(client::AccessKeys(bus::Secret::random()), "/s3").check_session(session, 0));
  for (std::size_t i = 0; i < session.size(); ++i) {
    std::string changed = session;
    changed[i] ^= 1;
    EXPECT_FALSE(tokens.check_session(changed, 0)) << changed;
    EXPECT_FALSE(tokens.check_session(session.substr(0, i), 0));
  }
}

TEST(SignInLimit, StopsOneClientForAMinute) {
  SignInLimit limit;
  const Instant start{};
  for (int i = 0; i < SignInLimit::kFailuresMax; ++i) {
    ASSERT_TRUE(limit.allows("one", start));
    limit.note_failure("one", start);
  }
  EXPECT_FALSE(limit.allows("one", start + 59s));
  EXPECT_TRUE(limit.allows("other", start + 59s));
  EXPECT_TRUE(limit.allows("one", start + SignInLimit::kPeriod));
}

TEST(PageProblems, SayWhetherAChangeMayHaveBeenMade) {
  const auto advice = [](Code code, Attempt attempt) { return problem_of(Error{code, "text"}, attempt).advice; };
  EXPECT_TRUE(advice(Code::deadline, Attempt::change).contains("may have been made"));
  EXPECT_FALSE(advice(Code::deadline, Attempt::read).contains("may have been made"));
  EXPECT_FALSE(advice(Code::unreachable, Attempt::change).contains("may have been made"));
}

}  // namespace
}  // namespace gfs::s3::page
