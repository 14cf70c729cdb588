// The ops on objects are atomic, and lists have the order of S3 keys.
#include <gtest/gtest.h>

#include <set>

#include "base/random.h"
#include "master/state/objects/object_list.h"
#include "master/state/op.h"

namespace gfs::master {
namespace {

class ObjectsTest : public testing::Test {
 protected:
  ObjectsTest() { run(MakeDirectoryOp{"/bucket"}); }

  Decision run(OpBody body) { return state.apply({{}, std::move(body)}); }
  Decision commit(const std::string& key, bus::CommitFile ask = {}) {
    ask.top = "/bucket";
    ask.key = key;
    ask.description = "etag";
    return run(CommitFileOp{ask, 0, 3});
  }
  std::vector<std::string> list(bus::ListObjects ask) const {
    std::vector<std::string> keys;
    do {
      const bus::ListObjects::Reply page = list_objects(state, ask).value();
      EXPECT_LE(page.entries.size(), ask.limit);
      for (const bus::ListObjects::Entry& entry : page.entries) keys.push_back(entry.key);
      ask.from = page.next;
    } while (!ask.from.empty());
    return keys;
  }
  bool exists(const std::string& key) const { return state.names().find("/bucket/" + key).has_value(); }

  MasterState state;
};

TEST_F(ObjectsTest, DescendingListsHaveEachNameOnce) {
  using enum bus::CommitFile::Content;
  std::vector<std::string> keys;
  for (int number = 999; number >= 0; --number) {
    const std::string name = fmt::format("{:04}", number);
    // The entries of the subdirectories follow those of the bucket in the master's table.
    ASSERT_TRUE(commit(number % 100 == 0 ? name + "/inner" : name, {.content = empty}).ok());
    keys.push_back(number % 100 == 0 ? name + "/" : name);
  }
  ASSERT_TRUE(commit(".gfs-hidden", {.content = empty}).ok());
  for (const std::uint32_t limit : {1u, 7u, 1000u})
    EXPECT_EQ(list({.top = "/bucket", .shallow = true, .limit = limit, .descending = true}), keys);
  EXPECT_EQ(list({.top = "/bucket", .from = "0002", .shallow = true, .descending = true}),
            (std::vector<std::string>{"0001", "0000/"}));
  EXPECT_EQ(list({.top = "/bucket/0500", .shallow = true, .descending = true}), std::vector<std::string>{"inner"});
  EXPECT_FALSE(list_objects(state, {.top = "/bucket", .descending = true}));
  const auto own = list_own_directory(state, {.top = "/bucket", .shallow = true, .descending = true}, "/bucket/0500");
  ASSERT_EQ(own.value().entries.size(), 1u);
  EXPECT_EQ(own->entries[0].key, "0500/");
}

TEST_F(ObjectsTest, ListsAgreeWithASortedSet) {
  Random random(1);
  const auto text = [&](std::uint64_t shortest, std::uint64_t longest) {
    std::string letters(random.between(shortest, longest), ' ');
    for (char& letter : letters) letter = "!.//0\xc3"[random.below(6)];
    return letters;
  };
  std::set<std::string> keys;
  for (int round = 0; round < 1000; ++round) {
    using enum bus::CommitFile::Content;
    const std::string name = text(2, 6) + "0";
    const bool is_directory = random.chance(0.2);
    if (commit(name, {.content = is_directory ? directory : empty}).ok()) keys.insert(is_directory ? name + "/" : name);

    const bus::ListObjects ask{"/bucket", text(0, 3), text(0, 4), random.chance(0.5),
                               static_cast<std::uint32_t>(random.between(1, 9))};
    std::set<std::string> wanted;
    for (std::string key : keys) {
      const std::size_t slash = key.find('/', ask.prefix.size());
      if (ask.shallow && slash != std::string::npos) key.resize(slash + 1);
      if (key.starts_with(ask.prefix) && key >= ask.from) wanted.insert(key);
    }
    ASSERT_EQ(list(ask), std::vector(wanted.begin(), wanted.end()))
        << "prefix " << ask.prefix << ", from " << ask.from << ", shallow " << ask.shallow;
  }
  EXPECT_GT(keys.size(), 200U);
}

TEST_F(ObjectsTest, ARefusedCommitLeavesNoParents) {
  using enum bus::CommitFile::Content;
  for (const auto content : {unfinished, packed, copy}) EXPECT_FALSE(commit("a/b/c", {.content = content}).ok());
  EXPECT_FALSE(commit("a/b/c", {.expect = {InodeId{99}, 1}}).ok());
  EXPECT_FALSE(commit("a/b/" + std::string(256, 'c')).ok());
  ASSERT_TRUE(run(SetDirectoryPolicyOp{"/bucket", {.quota_bytes = 100}}).ok());
  const InodeId upload = run(BeginObjectOp{{"/bucket/a/b/c", 3}, 1000}).info.inode;
  EXPECT_FALSE(commit("a/b/c", {.content = unfinished, .inode = upload, .size = 101}).ok());
  EXPECT_FALSE(exists("a"));
  EXPECT_TRUE(commit("a/b/c", {.content = unfinished, .inode = upload, .size = 100}).ok());
}

TEST_F(ObjectsTest, RemovalPrunesOnlyImplicitDirectories) {
  run(MakeDirectoryOp{"/bucket/made"});
  ASSERT_TRUE(commit("made/a/b/c").ok());
  ASSERT_TRUE(run(RemoveFileOp{{"/bucket", "made/a/b/c"}}).ok());
  EXPECT_FALSE(exists("made/a"));
  EXPECT_TRUE(exists("made"));
}

}  // namespace
}  // namespace gfs::master
