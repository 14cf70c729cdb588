// Files without a name, links and attributes in the tree of names.
#include <gtest/gtest.h>

#include "master/state/namespace/namespace.h"
#include "master/state/namespace/naming.h"
#include "master/state/namespace/removal.h"
#include "master/state/namespace/tree_copy.h"
#include "master/state/namespace/uploads.h"

namespace gfs::master {
namespace {

constexpr WallMs kHour = 3600 * 1000;

Inode file() { return Inode{.type = FileType::file, .replicas = 3}; }

Code code_of(const auto& result) { return result ? Code::ok : result.error().code; }

class NamespaceFiles : public testing::Test {
 protected:
  NamespaceFiles() { EXPECT_TRUE(make_directory(space, "/d", false, 1)); }
  Result<InodeId> begin(std::string_view path, WallMs until = kHour) {
    return begin_file(space, path, file(), {1, until}, 1);
  }

  Namespace space;
};

TEST_F(NamespaceFiles, AnUnfinishedFileIsInNoDirectory) {
  const InodeId one = begin("/d/f").value();
  EXPECT_EQ(code_of(space.find("/d/f")), Code::not_found);
  EXPECT_EQ(space.path_of(one), "");
  EXPECT_EQ(space.planned_path_of(one), "/d/f");
  EXPECT_EQ(space.directory_of(one), *space.find("/d")) << "its rules apply";
  EXPECT_EQ(space.usage(Namespace::kRoot).files, 0u);
  space.resize(one, 100);
  EXPECT_EQ(space.trashed(), Usage());
  ASSERT_TRUE(remove_entry(space, "/d", false, {}, 2)) << "it does not keep its directory";
  EXPECT_EQ(space.directory_of(one), Namespace::kRoot);
  EXPECT_EQ(code_of(finish_file(space, one, "/d/f", 100, {}, 3)), Code::not_found);
  ASSERT_TRUE(finish_file(space, one, "/f", 70, {}, 3));
  EXPECT_EQ(*space.find("/f"), one);
  EXPECT_EQ(space.usage(Namespace::kRoot).bytes, 100u) << "the size only grows";
  EXPECT_EQ(code_of(finish_file(space, one, "/g", 0, {}, 3)), Code::not_found) << "it has its name";
  EXPECT_EQ(code_of(drop_unfinished(space, one, 3)), Code::not_found);
}

TEST_F(NamespaceFiles, WhatAFileReplacesGoesToTheTrash) {
  const InodeId old = create_inode(space, "/d/f", file(), 1).value();
  const InodeId next = begin("/d/f").value();
  EXPECT_EQ(code_of(finish_file(space, next, "/d/f", 1, {}, 2)), Code::already_exists);
  ASSERT_TRUE(finish_file(space, next, "/d/f", 1, {true, {2, 50}}, 2));
  EXPECT_EQ(*space.find("/d/f"), next);
  ASSERT_TRUE(space.trash().find(old));
  EXPECT_EQ(space.trash().find(old)->path, "/d/f");
  EXPECT_EQ(space.trashed().files, 1u);
  const InodeId last = begin("/d/f").value();
  EXPECT_EQ(finish_file(space, last, "/d/f", 1, {true, {}}, 3)->dropped, std::vector{next}) << "there is no trash";
  EXPECT_EQ(code_of(begin("/d")), Code::is_a_directory);
}

TEST_F(NamespaceFiles, TheOneThatWasWrittenToLastGoesLast) {
  const InodeId one = begin("/d/1", 10).value(), two = begin("/d/2", 20).value();
  space.unfinished().extend(one, 30);
  space.unfinished().extend(one, 15);
  EXPECT_EQ(space.unfinished().first()->inode, two);
  EXPECT_EQ(drop_unfinished(space, two, 1).value(), std::vector{two});
  EXPECT_EQ(space.unfinished().first()->until, 30);
}

TEST_F(NamespaceFiles, ALinkIsTextWithAName) {
  const std::string far(1000, 'x');
  const InodeId link = make_link(space, "/d/l", far, {}, 5)->inode;
  EXPECT_EQ(space.links().find(link), far);
  EXPECT_EQ(space.inode(link)->type, FileType::link);
  EXPECT_EQ(space.usage(Namespace::kRoot), (Usage{1, 1, 1000}));
  EXPECT_EQ(code_of(make_link(space, "/d/l", "y", {}, 5)), Code::already_exists);
  Result<InodeId> below = space.find("/d/l/x");
  ASSERT_FALSE(below);
  EXPECT_EQ(below.error().code, Code::not_a_directory);
  ASSERT_TRUE(copy_tree(space, "/d", "/e", false, 6));
  EXPECT_EQ(space.links().find(*space.find("/e/l")), far);
  ASSERT_TRUE(make_link(space, "/d/l", "y", {true, {}}, 7));
  EXPECT_EQ(space.links().find(link), "") << "the old one is gone";
  EXPECT_EQ(space.links().find(*space.find("/d/l")), "y");
}

TEST_F(NamespaceFiles, OnlyGivenAttributesChange) {
  const InodeId one = create_inode(space, "/d/f", file(), 5).value();
  EXPECT_FALSE(space.inode(one)->has_mode);
  set_attributes(space, one, {.mode = 0640});
  set_attributes(space, one, {.uid = 1000});
  set_attributes(space, one, {.gid = 0});
  set_attributes(space, one, {.mtime_ms = -7, .mtime_ns = 999999});
  const Inode& inode = *space.inode(one);
  EXPECT_EQ(inode.mode, 0640u);
  EXPECT_EQ(space.inodes().owner(inode), (Owner{1000, 0}));
  EXPECT_EQ(inode.mtime, -7);
  EXPECT_EQ(inode.mtime_ns, 999999u);
  const InodeId copy = copy_tree(space, "/d/f", "/d/g", false, 6)->head;
  ASSERT_TRUE(remove_entry(space, "/d/f", false, {}, 7));
  EXPECT_EQ(space.inodes().owner(*space.inode(copy)), (Owner{1000, 0})) << "the copy still has the owner";
}

TEST(OwnerTable, GivesTheNumberOfAPairAgainWhenNobodyHasIt) {
  OwnerTable owners;
  EXPECT_EQ(owners.hold(Owner()), 0u);
  const std::uint32_t one = owners.hold({1, 1}), same = owners.hold({1, 1});
  EXPECT_EQ(one, same);
  owners.release(one);
  EXPECT_EQ(owners.at(one), (Owner{1, 1}));
  owners.release(one);
  EXPECT_EQ(owners.size(), 0u);
  EXPECT_EQ(owners.hold({2, Owner::kNone}), one);
}

}  // namespace
}  // namespace gfs::master
