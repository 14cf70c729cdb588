// A mounted disk is told from a directory that a sandbox has bound onto itself.
#include "base/disk/mount_table.h"

#include <gtest/gtest.h>

namespace gfs {
namespace {

TEST(MountTable, ADirectoryBoundOntoItselfIsNoMount) {
  const MountTable table{
      {2, 1, "8:1", "/@", "/", "btrfs", "subvol=/@"},
      {3, 2, "8:1", "/@/mnt", "/mnt", "btrfs", "subvol=/@"},
      {4, 3, "8:1", "/@/mnt/absent", "/mnt/absent", "btrfs", "subvol=/@"},
      {5, 3, "8:17", "/", "/mnt/disk", "ext4", "rw"},
      {6, 5, "8:17", "/", "/mnt/disk", "ext4", "rw"},
      {7, 2, "8:1", "/@/data", "/bound", "btrfs", "subvol=/@"},
      {8, 2, "8:1", "/@/subvolume", "/subvolume", "btrfs", "rw,subvolid=257,subvol=/@/subvolume"},
  };
  for (const char* path : {"/", "/mnt/disk", "/bound"}) EXPECT_TRUE(has_mount_on(table, path)) << path;
  for (const char* path : {"/mnt", "/mnt/absent", "/srv"}) EXPECT_FALSE(has_mount_on(table, path)) << path;
  for (const char* options : {"subvol=@/subvolume", "noatime,subvol=/@/subvolume/", "subvolid=257,nofail"})
    EXPECT_TRUE(has_mount_on(table, "/subvolume", options)) << options;
  for (const char* options : {"", "nofail", "subvol=@", "subvolid=25"})
    EXPECT_FALSE(has_mount_on(table, "/subvolume", options)) << options;
  EXPECT_TRUE(has_mount_on(read_mount_table(), "/proc"));
}

}  // namespace
}  // namespace gfs
