// The command line of gfs-mount, as people type it and as mount(8) passes it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <iterator>
#include <sstream>

#include "client_cli/mount/fuse/options.h"

namespace gfs::mount::fuse {

namespace {

Result<Options> parse_mount_line(const std::string& line) {
  std::istringstream words(line);
  return parse_options({std::istream_iterator<std::string>(words), {}});
}

TEST(MountOptions, SourceIsSplitIntoMastersAndPath) {
  const std::vector<std::array<std::string, 3>> rows{
      {"/", "", "/"},
      {"/cameras/door/", "", "/cameras/door"},
      {"tcp://a:7600", "tcp://a:7600", "/"},
      {"tcp://a/", "tcp://a:7500", "/"},
      {"tcp://a:1,b:2/x/y", "tcp://a:1,tcp://b:2", "/x/y"},
      {"tcp://a:1,tcp://b:2/x,y", "tcp://a:1,tcp://b:2", "/x,y"},
  };
  for (const auto& [source, masters, path] : rows) {
    const Result<Options> options = parse_mount_line("gfs-mount " + source + " mnt");
    ASSERT_TRUE(options) << source;
    EXPECT_EQ(options->masters, masters);
    EXPECT_EQ(options->path, path);
  }
}

TEST(MountOptions, OptionsAreReadWhereverTheyStand) {
  const Options options = parse_mount_line("gfs-mount -fo ro,key=/k /a -oxattr mnt -o timeout=1m,allow_other").value();
  EXPECT_TRUE(options.foreground && options.read_only && options.xattr && options.allow_other && options.needs_master);
  EXPECT_EQ(options.key, "/k");
  EXPECT_EQ(options.timeout, 60s);
  EXPECT_EQ(options.mountpoint, "mnt");
  EXPECT_FALSE(parse_mount_line("gfs-mount -o ro,rw / mnt")->read_only);
  EXPECT_FALSE(parse_mount_line("gfs-mount -o nofail / mnt")->needs_master);
  EXPECT_EQ(parse_mount_line("gfs-mount -- / -f")->mountpoint, "-f");
  EXPECT_EQ(parse_mount_line("gfs-mount --version")->action, Options::Action::version);
}

TEST(MountOptions, WhatMountPassesIsAccepted) {
  const std::string helper = "/sbin/mount.fuse.gfs /a /mnt ";
  const Options options =
      parse_mount_line(helper + "-n -v -o rw,noauto,noexec,suid,relatime,user=pi,x-systemd.automount -t fuse.gfs")
          .value();
  EXPECT_FALSE(options.needs_master);
  EXPECT_THAT(options.kernel_flags, testing::ElementsAre("noexec", "suid"));
  EXPECT_EQ(parse_mount_line(helper + "-f")->action, Options::Action::nothing);
  EXPECT_TRUE(parse_mount_line(helper + "-s -o vers=3"));
  EXPECT_FALSE(parse_mount_line(helper + "-s -o timeout=3"));
}

TEST(MountOptions, NosuidWinsOverAllowSuid) {
  EXPECT_THAT(parse_mount_line("gfs-mount / mnt -o nosuid,allow_suid,allow_dev")->kernel_flags,
              testing::ElementsAre("dev", "suid", "nosuid"));
}

TEST(MountOptions, ARemountAcceptsWhatTheKernelShows) {
  const std::string line = "/sbin/mount.fuse.gfs gfs:/ /mnt -o ro,user_id=0,group_id=0,allow_other,remount";
  EXPECT_EQ(parse_mount_line(line)->action, Options::Action::remount);
  EXPECT_EQ(parse_mount_line(line + " -f")->action, Options::Action::nothing);
}

TEST(MountOptions, BadInputIsNamed) {
  const std::vector<std::array<std::string, 2>> rows{
      {"/a", "SOURCE and MOUNTPOINT"},
      {"/a b c", "SOURCE and MOUNTPOINT"},
      {"cameras mnt", "not 'cameras'"},
      {"tcp://a:99999/x mnt", "99999"},
      {"tcp:///x mnt", "tcp://"},
      {"/ mnt -o", "-o needs a value"},
      {"/ mnt --force", "unknown flag --force"},
      {"/ mnt -o xatr", "unknown mount option 'xatr'"},
      {"/ mnt -o ro=0", "unknown mount option 'ro=0'"},
      {"/ mnt -o key=", "key needs a value"},
      {"/ mnt -o timeout=30", "such as 30s"},
      {"/ mnt -o timeout=1ms", "from 1s"},
      {"/ mnt -o user_id=0", "unknown mount option"},
      {"tcp://a/ mnt -o local=d", "cannot be combined"},
  };
  for (const auto& [line, message] : rows) {
    const Result<Options> options = parse_mount_line("gfs-mount " + line);
    ASSERT_FALSE(options) << line;
    EXPECT_EQ(options.error().code, Code::invalid_argument) << line;
    EXPECT_THAT(options.error().message, testing::HasSubstr(message));
  }
}

}  // namespace

}  // namespace gfs::mount::fuse
