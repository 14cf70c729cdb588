// Values that a daemon accepts, but would use in another way than intended, are told from ordinary ones.
#include "base/doubtful_settings.h"

#include <gmock/gmock.h>

namespace gfs {
namespace {

using testing::HasSubstr;

std::string doubt_in(const Result<>& checked) { return checked ? "" : checked.error().message; }
std::string doubt_about_path(std::string_view value) { return doubt_in(check_path_setting("data", value)); }
std::string doubt_about_command(std::string_view value) { return doubt_in(check_command_setting("alert", value)); }

TEST(DoubtfulSettings, APathIsNeitherRemoteNorASwitch) {
  for (const char* value : {"pi2:/backup", "me@pi2:backup", "s3://bucket/x", R"(\\nas\backup)"})
    EXPECT_THAT(doubt_about_path(value), HasSubstr("remote")) << value;
  for (const char* value : {"off", "None", "true"}) EXPECT_THAT(doubt_about_path(value), HasSubstr("switch")) << value;
  for (const char* value : {"", "/mnt/usb", "/mnt/a:b", "backup", "./off", "./pi2:/backup", "offsite"})
    EXPECT_EQ(doubt_about_path(value), "") << value;
}

TEST(DoubtfulSettings, ACommandIsNeitherAnAddressNorASwitch) {
  for (const char* value : {"off", "me@example.org", "example.org/hook", "pi2:8080"})
    EXPECT_NE(doubt_about_command(value), "") << value;
  for (const char* value :
       {"", "https://example.org/hook", "mail -s gfs me@example.org", "notify.sh", "./notify", "/opt/a.b/notify"})
    EXPECT_EQ(doubt_about_command(value), "") << value;
}

}  // namespace
}  // namespace gfs
