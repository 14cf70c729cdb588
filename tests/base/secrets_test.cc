// Which parts of a message count as secret.
#include "base/secrets.h"

#include <gtest/gtest.h>

namespace gfs {
namespace {

TEST(Secrets, TokensAndSecretKeysAreHidden) {
  const std::string secret(43, 'X');
  EXPECT_EQ(hide_secrets("no host gfs1." + secret + ": retry"), "no host gfs1.(hidden): retry");
  EXPECT_EQ(hide_secrets("'gfs1." + secret + "\r\n> rest' is bad"), "'gfs1.(hidden)' is bad");
  EXPECT_EQ(hide_secrets("gfs1.A3BpMQ." + secret), "gfs1.(hidden)") << "a machine's token";
  EXPECT_EQ(hide_secrets("secret = \"" + secret + "\"\n"), "secret = \"(hidden)\"\n");
}

TEST(Secrets, ThePasswordInAUrlIsHidden) {
  EXPECT_EQ(hide_secrets("watch --to mqtt://me:p@ss@host:1883/a@b"), "watch --to mqtt://me:(hidden)@host:1883/a@b");
}

TEST(Secrets, NamesStay) {
  for (const char* text :
       {"", "://", "tcp://host:7500 me@host", "http://me@host:80/a:b@c", "gfs1.",
        "gfs1.storage.north-west.internal.example.org", "/secret/a", "/gfs1.backup-2026-12-26", "secret = 1"})
    EXPECT_FALSE(has_secret(text)) << text;
}

}  // namespace
}  // namespace gfs
