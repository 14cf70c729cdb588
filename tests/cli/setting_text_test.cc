// A setting is changed in place, and the rest of the file is preserved.
#include "client_cli/cli/commands/setup/setting_text.h"

#include <gtest/gtest.h>

namespace gfs::cli {
namespace {

constexpr std::string_view kFile = "# listen = where\nlisten = \"a\"\n#join = \"\"\n#joined = 1\n";

TEST(SettingText, ASetOneIsReplaced) {
  EXPECT_EQ(with_setting(std::string(kFile), "listen", "b"),
            "# listen = where\nlisten = \"b\"\n#join = \"\"\n#joined = 1\n");
}

TEST(SettingText, OneInAPlainCommentIsSetThere) {
  EXPECT_EQ(with_setting(std::string(kFile), "join", "t"),
            "# listen = where\nlisten = \"a\"\njoin = \"t\"\n#joined = 1\n");
}

TEST(SettingText, AMissingOneIsAdded) {
  EXPECT_EQ(with_setting("a = 1", "rack", "r"), "a = 1\nrack = \"r\"\n");
  EXPECT_EQ(with_setting("", "rack", "r"), "rack = \"r\"\n");
}

TEST(SettingText, AValueIsQuoted) { EXPECT_EQ(with_setting("", "rack", "a\"\\\n"), "rack = \"a\\\"\\\\\\n\"\n"); }

}  // namespace
}  // namespace gfs::cli
